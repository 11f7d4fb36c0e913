// Without maximumGapSeconds a sample may span an outage, and a forecast then learns the wrong horizon.
import type { WindowSet } from './windows.ts'

/** The usual interval is estimated from about this many. */
const SAMPLED_INTERVALS = 1000
/** A series is regular if this share of its intervals is near the median. Events at arbitrary times have no gaps. */
const REGULAR_SHARE = 0.9
const TOLERANCE = 0.25
/** A longer interval, in usual intervals, lacks a row. */
const GAP = 1.5

export function noteSpannedGaps({ order: { times }, begins, form }: WindowSet): string[] {
  const last = form.rows + form.ahead - 1
  if (form.maximumGap !== undefined || last === 0) return []
  const interval = (row: number): number => (times[row + 1] as number) - (times[row] as number)
  const usual = findUsualInterval(begins, interval)
  if (usual === undefined) return []
  const gapsBefore = new Uint32Array(times.length)
  for (let row = 1; row < times.length; row++)
    gapsBefore[row] = (gapsBefore[row - 1] as number) + Number(interval(row - 1) > GAP * usual)
  const count = begins.reduce((sum, begin) => sum + Number(gapsBefore[begin + last] !== gapsBefore[begin]), 0)
  if (count === 0) return []
  return [
    `${count} samples span missing rows of a regular series; ` +
      "to skip them, set window.maximumGapSeconds in the EdgeModel's inputs to the time between two rows",
  ]
}

function findUsualInterval(begins: Uint32Array, interval: (row: number) => number): number | undefined {
  const stride = Math.ceil(begins.length / SAMPLED_INTERVALS)
  const sampled = Float64Array.from({ length: Math.floor(begins.length / stride) }, (_, index) =>
    interval(begins[index * stride] as number),
  ).sort()
  const median = sampled[sampled.length >> 1]
  if (median === undefined) return undefined
  const near = sampled.filter((value) => Math.abs(value - median) <= TOLERANCE * median)
  return near.length >= REGULAR_SHARE * sampled.length ? median : undefined
}
