// A held value repeats one reading in many samples, so a floor on samples must rise to cover as many real readings.
import { sum } from '#util/sum.ts'

export interface HeldSamples {
  readonly count: number
  /** Row-major, with one row per sample. Samples with the same number in a column share a reading. */
  readonly readingRows?: Uint32Array | undefined
}

/** Returns how many samples always contain `floor` different readings. It exceeds `count` if all of them do not. */
export function raiseFloor(floor: number, { count, readingRows }: HeldSamples): number {
  if (!readingRows || floor <= 1) return floor
  const width = readingRows.length / count
  let raised = floor
  for (let column = 0; column < width; column++) {
    const readings = new Uint32Array(count)
      .map((_, sample) => readingRows[sample * width + column] as number)
      .sort()
    const repeats = new Uint32Array(count)
    for (let at = 0, first = 0; at < count; at++) {
      if (readings[at] !== readings[first]) first = at
      repeats[first] = at - first + 1
    }
    raised = Math.max(raised, sum(repeats.sort().subarray(1 - floor)) + 1)
  }
  return raised
}
