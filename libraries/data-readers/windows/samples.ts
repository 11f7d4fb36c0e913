// Builds labeled samples (windows or single rows) from a table, oldest first. Windows are views of the rows.
import { type WindowShape, formatValueName, listWindowValues } from '#training/data/windows.ts'

import type { TableInputs } from './inputs.ts'
import { listIndices, pickRows, selectSamples } from './select.ts'
import { type LabelEncoding, dropIgnored, encodeLabels } from './encode-labels.ts'
import type { Rows } from '../table/table.ts'
import { MismatchError } from '../table/errors.ts'
import { type Breaks, type WindowSet, type WindowSpec, cutWindows, createBreaks } from './windows.ts'
import { TIME_REMEDIES } from './duplicates.ts'
import { type DelayedLabels, findLatest, type MatchedLabels } from './delayed-labels.ts'
import { extendToTimes } from './time-split.ts'
import { noteSpannedGaps } from './gap-note.ts'
import { checkMemory } from '../table/memory.ts'
import { keepsRowsApart, type ProtectedUnit } from '../table/row-keys.ts'
import { withReport } from '../table/report.ts'
import { checkWeights, isUsableWeight } from '../table/weights.ts'
import { type RowOrder, sortRows } from './row-order.ts'
import { type GroupIds, getOrderingGroups, identifyRows } from './people.ts'
import { checkSize } from './size-limit.ts'
import { dropIncomplete, dropUnlabeled } from './drop-incomplete.ts'
import { type HeldValues, traceHeldValues } from './held-values.ts'

interface Window extends WindowShape {
  /** Time between window starts. */
  readonly everySeconds?: number | undefined
  readonly maximumGapSeconds?: number | undefined
}

export interface SampleSettings extends LabelEncoding, GroupIds {
  /** Default: each row is one sample. */
  readonly window?: Window | undefined
  /** Forecast horizon: the label is taken this many rows after the last input row. */
  readonly ahead?: number | undefined
  /** Number of consecutive rows in the label, starting at `ahead`. Default: 1. */
  readonly steps?: number | undefined
  /** True for sensor readings, and pivoted or prepared rows, which may have NaN in required columns. */
  readonly mayLackValues?: boolean | undefined
  /** See size-limit.ts. */
  readonly maximumBytes?: number
  /** The duration that each row covers. It begins at the row's timestamp. */
  readonly stepSeconds?: number | undefined
  readonly longForm?: { readonly stepSeconds?: number | undefined } | undefined
  readonly featureColumns?: readonly string[] | undefined
  readonly optionalColumns?: readonly string[] | undefined
  readonly weightColumn?: string | undefined
  readonly protectedUnit?: ProtectedUnit | undefined
  /** Whether a random split holds out whole groups. */
  readonly splitsGroups?: boolean | undefined
}

/** A table of samples. Read their inputs with the functions of inputs.ts. */
export interface SampleRows
  extends
    TableInputs,
    HeldValues,
    Omit<Rows, keyof TableInputs | 'origins' | 'times' | 'groups' | 'lastRow' | 'clockChanges'> {
  /** Start and end time of each sample in milliseconds. Absent if samples are plain rows in file order. */
  readonly spans?: Float64Array
  /** Set if the rows have no times, so that `spans` only count rows. */
  readonly isUntimed?: true
  /** The id of each sample's group. */
  readonly groups?: Float64Array
  readonly people?: Float64Array
  /** For forecasts: the label columns at each sample's last input row. NaN if missing or ignored. */
  readonly lastKnown?: Float32Array
  /** For delayed labels: see MatchedLabels. */
  readonly labelRows?: Float64Array
}

const SECOND_MS = 1000
/** Each value of a window has a name, which takes about as much memory as this many numbers. */
const NAME_SIZE = 16
/** The split, the order of an epoch and the record of trained samples take at least as much as this many numbers. */
const VALUES_PER_SAMPLE = 4

export function buildSamples(
  table: Rows,
  settings: SampleSettings,
  delayedLabels?: DelayedLabels,
): SampleRows {
  checkMemory(table.rows * VALUES_PER_SAMPLE, table.features.length + table.rows * VALUES_PER_SAMPLE)
  const { lastKnown, ...samples } = gatherSamples(table, settings, delayedLabels)
  const encoded = {
    ...samples,
    labels: encodeLabels(samples.labels, settings),
    ...(lastKnown && { lastKnown: encodeLabels(lastKnown, settings) }),
  }
  return dropWeightless(settings.ignoredLabels ? dropIgnored(encoded, settings) : encoded, settings)
}

/** A sample of weight 0 must not count toward the minimum number of samples that a statistic covers. */
function dropWeightless(samples: SampleRows, { weightColumn, protectedUnit }: SampleSettings): SampleRows {
  const { weights, rows } = samples
  if (!protectedUnit) checkWeights(weights, weightColumn)
  if (!weights || weights.every(isUsableWeight)) return samples
  const kept = listIndices(rows, (sample) => isUsableWeight(weights[sample] as number))
  const zeroWeight = weights.filter((weight) => weight === 0).length
  return withReport(selectSamples(samples, kept), {
    skipped: { zeroWeight, missingValue: rows - kept.length - zeroWeight },
  })
}

function gatherSamples(table: Rows, settings: SampleSettings, delayedLabels?: DelayedLabels): SampleRows {
  const {
    times: _times,
    groups: _groups,
    origins: _origins,
    lastRow: _lastRow,
    readings: _readings,
    ...content
  } = table
  const { window } = settings
  if (areSamples(table, settings)) return { ...content, ...identifyRows(table.groups, settings) }
  const breaks = createBreaks()
  const all = cutTable(orderRows(table, settings), toWindowSpec(settings), breaks)
  const none = checkFound(all, breaks, settings)
  const whole = settings.mayLackValues ? dropIncomplete(all, table, settings) : all
  const { labels: found, labelRows, labelTimes } = gatherLabels(whole, table, delayedLabels, settings)
  const { cut, labels } = dropUnlabeled(whole, found, settings)
  const skipped = {
    gap: breaks.lostWindows,
    missingValue: all.begins.length - whole.begins.length,
    noLabel: whole.begins.length - cut.begins.length,
  }
  if (window) checkWindow(table, window, settings)
  const keepLabeled = (values?: Float64Array) => values?.filter((_, sample) => !Number.isNaN(found[sample]))
  const spans = extendToTimes(computeSpans(cut), keepLabeled(labelTimes))
  const notes = [
    ...none,
    ...noteShortGroups(all),
    ...noteSpannedGaps(cut),
    ...(delayedLabels?.listNotes() ?? []),
  ]
  return {
    ...withReport(content, { skipped, notes }),
    ...(window ? viewWindows(table, cut, window) : gatherRows(table, cut)),
    rows: cut.begins.length,
    labels,
    ...(labelRows && { labelRows: keepLabeled(labelRows) as Float64Array }),
    ...gatherLastKnown(table, cut),
    ...gatherWeights(table, cut, settings),
    ...identifyRows(table.groups && gatherGroups(table.groups, cut), settings),
    ...traceHeldValues(table, cut, spans, settings),
    spans,
    ...(!table.times && { isUntimed: true }),
  }
}

/** Whether each row already is a sample, in file order. */
function areSamples({ rows, times, groups }: Rows, settings: SampleSettings): boolean {
  const { window, ahead, mayLackValues, protectedUnit } = settings
  const ordered = getOrderingGroups(groups, settings)
  return (rows === 0 && !protectedUnit) || ![times, ordered, window, ahead, mayLackValues].some(Boolean)
}

/** Without times, groups are interleaved by row number, so one row would shift all later rows of its group. */
function orderRows({ rows, times, groups }: Rows, settings: SampleSettings): RowOrder {
  const ordering = keepsRowsApart(settings) ? undefined : getOrderingGroups(groups, settings)
  return sortRows(rows, { ...(times && { times }), ...(ordering && { groups: ordering }) })
}

function noteShortGroups({ order: { ends }, form: { rows, ahead } }: WindowSet): string[] {
  const sizes = ends.map((end, group) => end - (ends[group - 1] ?? 0))
  const short = sizes.filter((size) => size > 0 && size < rows + ahead)
  if (short.length === 0) return []
  const unused = short.reduce((sum, size) => sum + size)
  return [
    `${unused} rows are not used: ${short.length} groups have fewer than the ${rows + ahead} rows that a sample needs`,
  ]
}

/** Windows share their rows, so only the size of a single window is limited. */
function checkWindow(
  { featureColumns: { length } }: Rows,
  { rows }: Window,
  { maximumBytes = Infinity }: SampleSettings,
): void {
  const remedy = "lower window.rows or name fewer columns in the EdgeModel's inputs"
  checkSize(
    rows * length * NAME_SIZE,
    maximumBytes,
    (size) => `a window of ${rows} rows and ${length} columns needs ${size}; ${remedy}`,
  )
}

export function toWindowSpec({ window, ahead = 0, steps = 1, stepSeconds }: SampleSettings): WindowSpec {
  // A time step that has no row is a gap. No sample spans a gap.
  const { rows = 1, everySeconds, maximumGapSeconds = stepSeconds } = window ?? {}
  return {
    rows,
    ahead: ahead + steps - 1,
    every: everySeconds && everySeconds * SECOND_MS,
    maximumGap: maximumGapSeconds && maximumGapSeconds * SECOND_MS,
  }
}

function cutTable(order: RowOrder, form: WindowSpec, breaks: Breaks): WindowSet {
  const { times, ends } = order
  const begins = new Uint32Array(times.length)
  let count = 0
  let start = 0
  for (const end of ends) {
    for (const row of cutWindows(times.subarray(start, end), form, breaks)) begins[count++] = start + row
    start = end
  }
  const found = begins.subarray(0, count)
  const at = (index: number): number => times[index] as number
  if (ends.length > 1) found.sort((one, other) => at(one) - at(other) || one - other)
  return { order, begins: found, form }
}

/** Throws if there is no sample, unless a unit is protected. It then returns the explanation as a note. */
function checkFound(
  { order, begins, form }: WindowSet,
  breaks: Breaks,
  { protectedUnit }: SampleSettings,
): string[] {
  if (begins.length > 0) return []
  if (protectedUnit) return [explainNoSamples(order, form, breaks)]
  throw new MismatchError(explainNoSamples(order, form, breaks))
}

function explainNoSamples({ ends }: RowOrder, { rows, ahead }: WindowSpec, breaks: Breaks): string {
  const { gaps, sameTimes } = breaks
  const longest = ends.reduce((most, end, group) => Math.max(most, end - (ends[group - 1] ?? 0)), 0)
  // A group that was merged into another has no rows.
  const count = new Set([0, ...ends]).size - 1
  const groups = count === 1 ? '' : ` in the longest of ${count} groups`
  return [
    `a sample needs ${rows + ahead} consecutive rows (${rows} in the window, ${ahead} ahead), but none were found`,
    `there are ${longest} rows${groups}`,
    ...(gaps > 0 ? [`${gaps} gaps are longer than window.maximumGapSeconds`] : []),
    ...(sameTimes > 0
      ? [
          `${sameTimes} rows have the same time as another row: name the columns that distinguish them in groupBy`,
          TIME_REMEDIES,
        ]
      : []),
  ].join('; ')
}

type Features = Pick<SampleRows, 'featureColumns' | 'features' | 'window' | 'starts'>

function gatherRows({ featureColumns, features, rows }: Rows, { order, begins }: WindowSet): Features {
  const own = begins.map((begin) => order.rows[begin] as number)
  return { featureColumns, features: selectRows(features, rows, own) }
}

function viewWindows(
  { featureColumns, features, rows }: Rows,
  { order, begins }: WindowSet,
  window: WindowShape,
): Features {
  return {
    featureColumns: listWindowValues(featureColumns, window).map(({ column, before }) =>
      formatValueName(column, before),
    ),
    features: selectRows(features, rows, order.rows),
    starts: begins,
    window,
  }
}

/** Returns each sample's labels, NaN if missing. */
function gatherLabels(
  cut: WindowSet,
  table: Rows,
  delayedLabels: DelayedLabels | undefined,
  { longForm, stepSeconds = longForm?.stepSeconds ?? 0, steps = 1, maximumBytes = Infinity }: SampleSettings,
): Pick<MatchedLabels, 'labels'> & Partial<MatchedLabels> {
  if (!delayedLabels) {
    const describe = (size: string): string =>
      `its ${cut.begins.length} labels of ${steps} steps need ${size}; set or raise window.everySeconds in the EdgeModel's inputs`
    if (steps > 1 && table.rows > 0)
      checkSize((cut.begins.length * steps * table.labels.length) / table.rows, maximumBytes, describe)
    return { labels: selectRows(table.labels, table.rows, listLabelRows(cut, steps)) }
  }
  const { order, begins, form } = cut
  const groups = begins.map((begin) => table.groups?.[order.rows[begin] as number] ?? 0)
  const ends = Float64Array.from(
    begins,
    (begin) => (order.times[begin + form.rows - 1] as number) + stepSeconds * SECOND_MS,
  )
  return delayedLabels.match(groups, ends, findLatest(order.times))
}

/** Returns `steps` rows per sample, oldest first. */
function listLabelRows({ order, begins, form: { rows, ahead } }: WindowSet, steps: number): Uint32Array {
  return new Uint32Array(begins.length * steps).map((_, at) => {
    const begin = begins[Math.floor(at / steps)] as number
    return order.rows[begin + rows + ahead - steps + (at % steps)] as number
  })
}

function gatherLastKnown(
  { labels, rows }: Rows,
  { order, begins, form }: WindowSet,
): Pick<SampleRows, 'lastKnown'> {
  if (form.ahead === 0 || labels.length === 0) return {}
  const lastInputs = begins.map((begin) => order.rows[begin + form.rows - 1] as number)
  return { lastKnown: pickRows(labels, rows, lastInputs) }
}

/** A sample has the weight of the row with its first label. */
function gatherWeights(
  { weights, rows }: Rows,
  { order, begins, form }: WindowSet,
  { steps = 1 }: SampleSettings,
): Pick<SampleRows, 'weights'> {
  if (!weights) return {}
  const firstLabels = begins.map((begin) => order.rows[begin + form.rows + form.ahead - steps] as number)
  return { weights: pickRows(weights, rows, firstLabels) }
}

function gatherGroups(groups: Uint32Array, { order, begins }: WindowSet): Uint32Array {
  return begins.map((begin) => groups[order.rows[begin] as number] as number)
}

/** Returns each sample's time range, from its first input row to its last label row. */
function computeSpans({ order: { times }, begins, form: { rows, ahead } }: WindowSet): Float64Array {
  const spans = new Float64Array(begins.length * 2)
  for (const [sample, begin] of begins.entries()) {
    spans[2 * sample] = times[begin] as number
    spans[2 * sample + 1] = times[begin + rows + ahead - 1] as number
  }
  return spans
}

/** Returns `values` without copying if all rows are selected in order. */
function selectRows(values: Float32Array, count: number, rows: Uint32Array): Float32Array {
  if (rows.length === count && rows.every((row, index) => row === index)) return values
  checkMemory((rows.length * values.length) / count, values.length)
  return pickRows(values, count, rows)
}
