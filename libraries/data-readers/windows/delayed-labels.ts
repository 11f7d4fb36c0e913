// Gives each sample the first label that its device reported between the sample's end and the deadline. Between two
// sensors, the newest row's timestamp is the current time, so labels can arrive after an outage and a restart changes
// nothing. A log in a file covers a stated period instead.
import type { Rows } from '../table/table.ts'
import { sortRows } from './row-order.ts'
import { MismatchError } from '../table/errors.ts'

export interface DelayedLabelSettings {
  readonly withinMs: number
  /** The label to use if none arrives before the deadline. */
  readonly otherwise?: number | undefined
  /** The period in which the log lacks no row. A sample gets a label only if its whole wait is within it. */
  readonly coverage?: { readonly fromMs: number; readonly untilMs: number } | undefined
}

/** The labels, sorted by time. */
interface Labels {
  readonly times: Float64Array
  readonly values: Float32Array
  readonly rows: Uint32Array
}

export interface MatchedLabels {
  /** NaN if the sample has no label yet. */
  readonly labels: Float32Array
  /** The row that each label comes from, or NaN if there is none. One row can serve many samples. */
  readonly labelRows: Float64Array
  /** When each label became known: the time of its row, or else the deadline. */
  readonly labelTimes: Float64Array
}

interface Split {
  readonly training: Uint32Array
  readonly heldOut: Uint32Array
  readonly report?: { readonly skipped: { readonly betweenBlocks?: number | undefined } } | undefined
}

const UNCOVERED =
  "the log is not known to be complete for all of later.withinSeconds after them; see its data set's log.completeUntil"
export const BEGINS_LATE =
  'the readings begin long before the first row of the log; if the log lacks that time, set its log.completeFrom'
const NO_LABELS: Labels = { times: new Float64Array(), values: new Float32Array(), rows: new Uint32Array() }

export class DelayedLabels {
  readonly #settings: DelayedLabelSettings
  readonly #groups: readonly Labels[]
  readonly #newest: number
  /** The rows that follow a sample in time, whether or not the log covers that sample. Set by `match`. */
  readonly found = new Set<number>()
  /** The label rows that some sample has taken its label from. */
  readonly used = new Set<number>()
  #uncovered = 0
  #firstEnd = Infinity

  /** @param rows each row has one label (NaN if missing) and uses the samples' group numbers */
  constructor(rows: Pick<Rows, 'rows' | 'labels' | 'times' | 'groups'>, settings: DelayedLabelSettings) {
    const { rows: numbers, times, ends } = sortRows(rows.rows, rows)
    this.#settings = settings
    this.#newest = findLatest(times)
    const labelAt = (index: number): number => rows.labels[numbers[index] as number] as number
    this.#groups = Array.from(ends, (end, group) => {
      const indices = range(ends[group - 1] ?? 0, end).filter((index) => !Number.isNaN(labelAt(index)))
      return {
        times: Float64Array.from(indices, (index) => times[index] as number),
        values: Float32Array.from(indices, labelAt),
        rows: indices.map((index) => numbers[index] as number),
      }
    })
  }

  /** Returns each sample's label. `newest` is the time of the newest row. */
  match(groups: Uint32Array, ends: Float64Array, newest: number): MatchedLabels {
    const { withinMs, otherwise = NaN, coverage } = this.#settings
    const now = coverage ? Infinity : Math.max(newest, this.#newest)
    const labels = new Float32Array(ends.length).fill(NaN)
    const labelRows = new Float64Array(ends.length).fill(NaN)
    const labelTimes = ends.map((end) => end + withinMs)
    for (const [sample, end] of ends.entries()) {
      const { times, values, rows } = this.#groups[groups[sample] ?? 0] ?? NO_LABELS
      const first = lowerBound(end, times)
      const isFound = (times[first] ?? Infinity) <= end + withinMs
      if (isFound) this.found.add(rows[first] as number)
      if (!this.#covers(end)) continue
      if (isFound) {
        labels[sample] = values[first] as number
        labelRows[sample] = rows[first] as number
        this.used.add(rows[first] as number)
        labelTimes[sample] = times[first] as number
      } else if (now > end + withinMs) labels[sample] = otherwise
    }
    if (ends.length > 0 && this.#uncovered === ends.length)
      throw new MismatchError(`none of its ${ends.length} samples has a label yet: ${UNCOVERED}`)
    return { labels, labelRows, labelTimes }
  }

  /** How many samples lack a label because the log does not cover the time after them. Read it after `match`. */
  get uncovered(): number {
    return this.#uncovered
  }

  /** Whether the readings have more history without any row than the log has in all. Read it after `match`. */
  get beginsLate(): boolean {
    const { coverage, otherwise, withinMs } = this.#settings
    if (otherwise === undefined || coverage?.fromMs !== -Infinity) return false
    const firstRow = this.#groups.reduce(
      (first, { times }) => Math.min(first, times[0] ?? Infinity),
      Infinity,
    )
    return firstRow < Infinity && firstRow - this.#firstEnd > withinMs + this.#newest - firstRow
  }

  /** Call it after `match`. The notes leave the node, so they have no times. */
  listNotes(): string[] {
    return [
      ...(this.#uncovered > 0 ? [`${this.#uncovered} samples are not used: ${UNCOVERED}`] : []),
      ...(this.beginsLate ? [BEGINS_LATE] : []),
    ]
  }

  /** Samples with a row are left out too. Otherwise the newest samples would all be failures, and bias the metrics. */
  #covers(end: number): boolean {
    const { withinMs, coverage } = this.#settings
    this.#firstEnd = Math.min(this.#firstEnd, end)
    if (!coverage || (end >= coverage.fromMs && end + withinMs <= coverage.untilMs)) return true
    this.#uncovered += 1
    return false
  }
}

/** @param labelRows one per sample; undefined without delayed labels */
export function noteLateLabels(
  labelRows: Float64Array | undefined,
  { training, heldOut, report }: Split,
): string[] {
  const unused =
    labelRows && !report?.skipped.betweenBlocks ? labelRows.length - training.length - heldOut.length : 0
  return unused > 0
    ? [`${unused} samples are not used, because their window or label reaches into the held-out period`]
    : []
}

export function findLatest(times: Float64Array): number {
  return times.reduce((newest, time) => Math.max(newest, time), -Infinity)
}

function range(start: number, end: number): Uint32Array {
  return new Uint32Array(end - start).map((_, index) => start + index)
}

/** Binary search for the first index whose time is at or after `time`. */
function lowerBound(time: number, times: Float64Array): number {
  let low = 0
  let high = times.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((times[middle] as number) < time) low = middle + 1
    else high = middle
  }
  return low
}
