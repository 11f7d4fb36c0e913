// Builds column profiles from the statistics that sites give instead of rows: value frequencies and quantiles.
import { convertCells } from '#data-readers/cells/convert.ts'
import { EMPTY, type Moments, pool } from '#federation/coordinator/summary/moments.ts'
import { type ColumnDescription, type DatasetDescription, PERCENTS } from '#site-agent/description/format.ts'
import { type ColumnSummary, countDistinct, type Profile, profileSummaries } from '../columns/profile.ts'
import type { Settings } from '../settings.ts'

const KINDS: Partial<Record<ColumnDescription['type'], Profile['kind']>> = {
  Identifier: 'identifier',
  Time: 'time',
  Text: 'text',
}

/** Profiles the columns as `settings` would convert them. `classes` are the label columns to treat as categories. */
export function profileSites(
  datasets: readonly DatasetDescription[],
  settings: Settings,
  classes: readonly (ColumnDescription | undefined)[],
): Profile[] {
  const tables = datasets.map((dataset) => {
    const summarize = (column: ColumnDescription) =>
      [
        column.name,
        toSummary(dataset, classes.includes(column) ? { ...column, quantiles: {} } : column, settings),
      ] as const
    return { rows: dataset.rows, columns: new Map(dataset.columns.map(summarize)) }
  })
  const kinds = new Map(
    datasets.flatMap(({ columns }) => columns).map(({ name, type }) => [name, KINDS[type]]),
  )
  return profileSummaries(tables).map((column) =>
    column.kind !== 'absent' && countDistinct(column) < 2
      ? { ...column, kind: kinds.get(column.name) ?? 'withheld' }
      : column,
  )
}

function toSummary(
  { rows, floor }: DatasetDescription,
  column: ColumnDescription,
  settings: Settings,
): ColumnSummary {
  const { name, values = {}, others = Number(!column.values), quantiles = {}, unit } = column
  const shares = Object.entries(values)
  const counts = new Map(shares.map(([text, share]) => [text, Math.max(floor, Math.round(share * rows))]))
  const first = PERCENTS.map((percent) => String(quantiles[`p${percent}`] ?? ''))
  const converted = convertCells(
    { rows, columns: new Map([[name, { first, counts }]]) },
    settings,
  ).columns.get(name)
  const points = PERCENTS.map((percent, at) => ({
    share: percent / 100,
    value: Number.parseFloat(converted?.first[at] ?? ''),
  }))
  const unlisted = measureQuantiles(
    points.filter(({ value }) => !Number.isNaN(value)),
    others * rows,
  )
  return { counts: converted?.counts ?? counts, unit, unlisted }
}

/** Estimates the moments by linear interpolation of the quantiles. Returns undefined if the quantiles are all equal. */
function measureQuantiles(
  points: readonly { share: number; value: number }[],
  count: number,
): Moments | undefined {
  if (count === 0 || points[0]?.value === points.at(-1)?.value) return undefined
  return points.slice(1).reduce((total, high, at) => {
    const low = points[at] ?? high
    const from = at === 0 ? 0 : low.share
    const to = high === points.at(-1) ? 1 : high.share
    const slope = (high.value - low.value) / (high.share - low.share)
    const part = count * (to - from)
    const mean = low.value + slope * ((from + to) / 2 - low.share)
    // The variance of a uniform distribution is a twelfth of its squared width.
    return pool(total, { count: part, mean, squares: (part * (slope * (to - from)) ** 2) / 12 })
  }, EMPTY)
}
