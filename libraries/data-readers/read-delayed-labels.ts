// Reads delayed labels: from another sensor's file in the same directory as the samples, or from any table.
import { dirname, join } from 'node:path'

import type { DatasetConfiguration } from './configuration.ts'
import { NoReadingsError } from './formats/sqlite/readings.ts'
import { findCoverage } from './log-coverage.ts'
import { Classes } from './table/classes.ts'
import { readCell } from './table/columns.ts'
import { DeclaredMissing } from './table/missing.ts'
import { prefixNote } from './table/notes.ts'
import type { Rows } from './table/table.ts'
import type { Limits, TableSettings } from './table/settings.ts'
import { describeError, MismatchError, NoRowsError, UnreadableError } from './table/errors.ts'
import { quote } from './table/diagnosis.ts'
import { DataSource } from './windows/data-source.ts'
import { DelayedLabels } from './windows/delayed-labels.ts'
import { matchGroups } from './windows/group-spelling.ts'
import { readSeries, type Series } from './windows/series.ts'
import type { ReadReport } from './table/report.ts'
import { sumBy } from '#util/sum.ts'
import { formatCounts } from '#federation/wire/reports/data-report.ts'
import { SKIP_REASONS, type SkipReason } from '#federation/wire/reports/skipped.ts'

export type LabelsFrom = NonNullable<DatasetConfiguration['labelsFrom']>

/** What became of a log's rows. It has names of devices, so it must stay on the node. */
export interface LogMatches {
  readonly rows: number
  /** Rows that could not be read, so that their events are missing. */
  readonly unusable: number
  /** See DelayedLabels. */
  readonly found: ReadonlySet<number>
  readonly beginsLate: () => boolean
  readonly countUncovered: () => number
  /** The log's devices that have no readings, and those that have some. */
  readonly unknown: readonly string[]
  readonly known: readonly string[]
}

interface DelayedLabelsResult {
  readonly labels: DelayedLabels
  readonly lastRow: number | undefined
  readonly report: ReadReport
  readonly matches: LogMatches
}

const SECOND_MS = 1000
const NO_ROWS: Rows = {
  rows: 0,
  featureColumns: [],
  features: new Float32Array(),
  labels: new Float32Array(),
  lastRow: 0,
}

/** `path` is the samples' file. */
export function getLabelsPath({ table, file = '' }: LabelsFrom, path: string): string {
  return table?.path ?? join(dirname(path), file)
}

/** `devices` has the groupBy cells of the samples' groups that have rows, by group number. */
export async function readDelayedLabels(
  source: LabelsFrom,
  path: string,
  settings: TableSettings & Limits,
  devices: ReadonlyMap<number, readonly string[]>,
): Promise<DelayedLabelsResult> {
  const { table, withinSeconds, label, otherwise } = source
  const parse = (field: string, text: string | undefined) =>
    text === undefined ? undefined : parseLabel(field, text, settings)
  const ofRows = parse('label', label)
  const ofOthers = parse('otherwise', otherwise)
  const { rows, listGroups } = await readLog(source, path, settings)
  const names = listGroups()
  const numbers = matchGroups(names, devices)
  // Unknown devices share a number that no sample has.
  const spare = [...devices.keys()].reduce((highest, group) => Math.max(highest, group), 0) + 1
  const groups = rows.groups?.map((group) => numbers.get(group) ?? spare)
  const hasCoverage = table && (table.log ?? otherwise) !== undefined
  const labels = new DelayedLabels(
    {
      ...rows,
      ...(groups && { groups }),
      ...(ofRows !== undefined && { labels: new Float32Array(rows.rows).fill(ofRows) }),
    },
    {
      withinMs: withinSeconds * SECOND_MS,
      otherwise: ofOthers,
      coverage: hasCoverage ? await findCoverage(table, rows.times ?? new Float64Array()) : undefined,
    },
  )
  const listNames = (isKnown: boolean): string[] =>
    [...names].flatMap(([group, cells]) => (numbers.has(group) === isKnown ? cells.join(' ') : []))
  return {
    labels,
    // An export may have been rewritten in another order, so its earlier length says nothing.
    lastRow: table && !table.collected ? undefined : rows.lastRow,
    report: toReport(rows, table && { unknown: groups?.filter((group) => group === spare).length ?? 0 }),
    matches: {
      rows: rows.rows,
      unusable: countUnusable(rows),
      found: labels.found,
      beginsLate: () => labels.beginsLate,
      countUncovered: () => labels.uncovered,
      unknown: listNames(false),
      known: listNames(true),
    },
  }
}

/**
 * Throws if the samples' labels come from too few rows of the label table. Call it after the samples are built. The
 * message leaves the site, so it omits the actual count.
 */
export function checkMinRows({ minRows = 0 }: LabelsFrom, { used }: DelayedLabels): void {
  if (used.size >= minRows) return
  throw new MismatchError(
    `fewer than ${minRows} rows of the table that outputs.later names label a sample, which the site's require.minCount does not allow`,
  )
}

/** Skipped lines, such as comments, are no events. */
function countUnusable({ skipped = {} }: Rows): number {
  const isEvent = (reason: string): boolean =>
    reason !== 'filtered' && SKIP_REASONS[reason as SkipReason].unit === 'row'
  return sumBy(Object.entries(skipped), ([reason, count]) => (isEvent(reason) ? count : 0))
}

function toReport(table: Rows, ofLog: { readonly unknown: number } | undefined): ReadReport {
  const { rows, notes = [], skipped, detected } = table
  const unusable = ofLog ? countUnusable(table) : 0
  const own = [
    ...(ofLog && rows === 0 ? ['the log has no rows to use, so no sample gets its label from it'] : []),
    ...(ofLog?.unknown
      ? [`${ofLog.unknown} of ${rows} rows name a device that has no readings on this node`]
      : []),
    ...(unusable > 0 ? [`${unusable} rows cannot be used, so the samples before them lack their label`] : []),
    ...(ofLog && Object.keys(skipped ?? {}).length > 0 ? [`skipped ${formatCounts(skipped ?? {})}`] : []),
  ]
  // The counts of a log would not add up with those of the samples.
  return {
    skipped: ofLog ? undefined : skipped,
    detected,
    notes: [...own, ...notes].map((note) => prefixNote('delayed labels', note)),
  }
}

async function readLog(
  source: LabelsFrom,
  path: string,
  settings: TableSettings & Limits,
): Promise<Pick<Series, 'rows' | 'listGroups'>> {
  const { labelColumns, labelClasses, ignoredLabels, grows, lastRow, maximumBytes, maximumRows } = settings
  const { sqlite, time, groupBy, collected, csv, missing, rename } = settings
  const layout = source.table ?? { sqlite, time, groupBy, collected, csv, missing, rename }
  const ofLabels = source.label === undefined && { labelColumns, labelClasses, ignoredLabels }
  const own = { labelColumns: [], ...ofLabels, ...layout, featureColumns: [], grows, lastRow, maximumBytes }
  const files = new DataSource(getLabelsPath(source, path), { maximumBytes, maximumRows }, describeError)
  return await readSeries(files, own).catch((error: unknown) => {
    // Nothing has been collected or has failed yet.
    if (error instanceof NoReadingsError) return { rows: NO_ROWS, listGroups: () => new Map() }
    if (error instanceof NoRowsError)
      return { rows: { ...NO_ROWS, skipped: error.skipped }, listGroups: () => new Map() }
    throw error
  })
}

function parseLabel(field: string, text: string, { labelClasses, ignoredLabels }: TableSettings): number {
  const role = { column: 0, title: '', classes: labelClasses && new Classes(labelClasses, ignoredLabels) }
  const label = readCell(text, role, { decimal: '.', missing: new DeclaredMissing() })
  if (label) return label.value
  const expected = labelClasses ? `one of its ${labelClasses.length} classes` : 'a number'
  throw new UnreadableError(
    `outputs.later.${field} of the EdgeModel is ${quote(text)}, expected ${expected}: create another EdgeModel`,
  )
}
