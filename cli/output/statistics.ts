// Formats the result of a Statistics task as tables and histograms.
import type { StatisticsStatus } from '#crds/federated-round/statistics.ts'
import { formatPercent } from '#util/text/percent.ts'
import { alignColumns } from './table.ts'

type Column = StatisticsStatus['columns'][number]
type Part = Pick<StatisticsStatus, 'columns' | 'groups'>

const BAR_WIDTH = 30

export function formatStatistics(statistics: StatisticsStatus): string[] {
  const { nodes, rows, suppressedShare, suppressedRows, columns, zones = [], omittedZones } = statistics
  const parts = [
    ...listParts(statistics, []),
    ...zones.flatMap((part) => listParts(part, [part.zone === '' ? 'no zone' : `zone ${part.zone}`])),
  ]
  const small = suppressedRows > 0 ? `, including ${suppressedRows} rows of small nodes or groups` : ''
  return [
    `Rows: ${rows}. Nodes: ${nodes}. Suppressed: ${formatPercent(suppressedShare)} of the values${small}.`,
    ...(omittedZones ? [`${omittedZones} zones did not fit into the status; "all" includes them.`] : []),
    ...columns.flatMap((column, index) => {
      const table = [
        formatHeader(column),
        ...parts.map(([name, all]) => formatRow(name, all[index] ?? column)),
      ]
      return ['', ...alignColumns(table).split('\n'), ...formatHistogram(column)]
    }),
  ]
}

function listParts({ columns, groups = [] }: Part, prefix: readonly string[]): [string, Column[]][] {
  return [
    [prefix[0] ?? 'all', columns],
    ...groups.map(({ category = '(other)', columns }): [string, Column[]] => [
      [...prefix, `group ${category}`].join(', '),
      columns,
    ]),
  ]
}

function formatHeader({ name, quantiles = [] }: Column): string[] {
  const percents = quantiles.map(({ quantile }) => `${formatNumber(100 * quantile)}%`)
  return [name, 'COUNT', 'MISSING', 'MEAN', 'DEVIATION', ...percents, 'SUPPRESSED']
}

function formatRow(name: string, column: Column): string[] {
  const { count, missing, mean, deviation, quantiles = [], suppressed = 0, withheldFromMean } = column
  const numbers = [mean, deviation, ...quantiles.map(({ value }) => value)].map(formatNumber)
  const withheld = withheldFromMean ? ` (mean omits ${withheldFromMean})` : ''
  return [`  ${name}`, String(count), String(missing), ...numbers, `${suppressed}${withheld}`]
}

function formatHistogram(column: Column): string[] {
  const cells = listCells(column)
  const largest = Math.max(1, ...cells.map(([, count]) => count))
  const lines = cells.map(([label, count]) => [
    `    ${label}`,
    String(count),
    '#'.repeat(Math.ceil((BAR_WIDTH * count) / largest)),
  ])
  return lines.length === 0 ? [] : alignColumns(lines).split('\n')
}

function listCells({
  histogram = [],
  binEdges = [],
  categories,
  below,
  above,
  other,
}: Column): [string, number][] {
  const ifAny = (label: string, count: number | undefined): [string, number][] =>
    count ? [[label, count]] : []
  const bins = histogram.map((count, bin): [string, number] => [
    categories?.[bin] ?? `${binEdges[bin]} to ${binEdges[bin + 1]}`,
    count,
  ])
  return [
    ...ifAny(`below ${binEdges[0]}`, below),
    ...bins,
    ...ifAny(`above ${binEdges.at(-1)}`, above),
    ...ifAny('(other)', other),
  ]
}

function formatNumber(value: number | undefined): string {
  return value === undefined ? '-' : String(Number(value.toPrecision(6)))
}
