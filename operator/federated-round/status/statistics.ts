// Says where the result of a Statistics task differs from the statistics of the pooled rows.
import type { StatisticsStatus } from '#crds/federated-round/statistics.ts'
import { formatPercent } from '#util/text/percent.ts'
import { formatList } from '#util/text/shorten.ts'

type Column = StatisticsStatus['columns'][number]

const MAX_SUPPRESSED_SHARE = 0.05
/** As a share of the width of a bin. */
const MAX_EDGE_ERROR = 0.01
const MAX_NAMED_COLUMNS = 3

const isMuch = (hidden: number | undefined, { count }: Column): boolean =>
  (hidden ?? 0) > MAX_SUPPRESSED_SHARE * count

const COLUMN_FLAWS: readonly (readonly [(column: Column) => boolean, string])[] = [
  [
    (column) => isMuch(column.withheldFromMean, column),
    'nodes with rare or extreme values withheld their mean, so it is biased or omitted: count such values in bins or categories',
  ],
  [
    (column) => isMuch(column.suppressed, column),
    'the histogram lacks small cells, mostly in the tails: use wider bins or fewer categories',
  ],
  [
    hasInexactEdges,
    'the bins are too narrow for float32: use wider bins, or store the values without their offset',
  ],
]

export function listFlaws({ suppressedShare, omittedZones = 0, columns }: StatisticsStatus): string[] {
  return [
    ...(suppressedShare > MAX_SUPPRESSED_SHARE
      ? [
          `nodes suppressed ${formatPercent(suppressedShare)} of the values, to hide small counts and single cells`,
        ]
      : []),
    // The overall share hides one useless column among many.
    ...COLUMN_FLAWS.flatMap(([applies, flaw]) => {
      const affected = columns.filter(applies)
      return affected.length === 0 ? [] : [`in ${formatNames(affected)}, ${flaw}`]
    }),
    ...(omittedZones > 0
      ? [`${omittedZones} zones did not fit into the status: request fewer columns, bins or groups`]
      : []),
  ]
}

function hasInexactEdges({ binEdges = [] }: Column): boolean {
  const getError = (edge: number): number => Math.abs(Math.fround(edge) - edge)
  return binEdges.slice(1).some((high, bin) => {
    const low = binEdges[bin] ?? high
    return Math.max(getError(low), getError(high)) > MAX_EDGE_ERROR * (high - low)
  })
}

function formatNames(columns: readonly Column[]): string {
  const names = columns.map(({ name }) => JSON.stringify(name.slice(0, 40)))
  return formatList(names, MAX_NAMED_COLUMNS)
}
