// Splits time-ordered samples at one instant, the border. Training samples end before the border. Held-out samples
// start at or after it. Samples that span it are dropped to prevent leakage.
import { getMedian } from '#federation/statistics/suppress.ts'

export interface TimeSplit {
  readonly border: number
  /** Sample indices, ascending. */
  readonly training: Uint32Array
  readonly heldOut: Uint32Array
}

/**
 * `spans` has each sample's start and end time. The `newest` samples are held out, as is any sample that starts at the
 * same time as one of them. The border is never before `earliest`.
 */
export function splitAtTime(spans: Float64Array, newest: number, earliest = -Infinity): TimeSplit {
  const count = spans.length / 2
  const samples = Uint32Array.from({ length: count }, (_, sample) => sample)
  const begins = Float64Array.from(samples, (sample) => spans[2 * sample] as number).sort()
  const border = Math.max(begins[count - newest] ?? Infinity, earliest)
  return {
    border,
    training: samples.filter((sample) => (spans[2 * sample + 1] as number) < border),
    heldOut: samples.filter((sample) => (spans[2 * sample] as number) >= border),
  }
}

/** Whether any sample spans several rows. */
export function areWindows(spans: Float64Array): boolean {
  return spans.some((end, at) => at % 2 === 1 && end > (spans[at - 1] as number))
}

/** A pause counts as at most this share of the data's range, so that an outage does not stretch it. */
const MAX_PAUSE_SHARE = 0.01

/** Returns the usual time between samples, and the time that they cover without long pauses. */
export function measureTimes(starts: Float64Array): { step: number; duration: number } {
  const sorted = starts.toSorted()
  const gaps = sorted.map((time, at) => time - (sorted[at - 1] ?? time)).filter((gap) => gap > 0)
  const step = getMedian(gaps)
  // The first and last tenth may come from a clock that was not set.
  const tenth = Math.floor(sorted.length / 10)
  const range = (sorted.at(-1 - tenth) as number) - (sorted[tenth] as number)
  const maxPause = Math.max(step, MAX_PAUSE_SHARE * range)
  return { step, duration: gaps.reduce((sum, gap) => sum + Math.min(gap, maxPause), 0) }
}

/** Lets each sample last until its delayed label was known, so that no training label comes from the held-out period. */
export function extendToTimes(spans: Float64Array, labelTimes: Float64Array | undefined): Float64Array {
  return labelTimes
    ? spans.map((time, at) => (at % 2 === 0 ? time : Math.max(time, labelTimes[at >> 1] as number)))
    : spans
}

/** Lets the samples that share a delayed label end with the last of them, so that a label stays on one side. */
export function extendToLabels(spans: Float64Array, labelRows: Float64Array | undefined): Float64Array {
  if (!labelRows) return spans
  const lastEnds = new Map<number, number>()
  labelRows.forEach((row, sample) => {
    if (!Number.isNaN(row))
      lastEnds.set(row, Math.max(spans[2 * sample + 1] as number, lastEnds.get(row) ?? -Infinity))
  })
  return spans.map((time, at) => (at % 2 === 0 ? time : (lastEnds.get(labelRows[at >> 1] as number) ?? time)))
}
