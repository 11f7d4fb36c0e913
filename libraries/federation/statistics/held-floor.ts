// Raises a minimum count of samples (a floor) until it covers as many distinct readings and people. A held value, which
// is a reading that is carried forward, appears in many samples, and so can one person.
import { sum } from '#util/sum.ts'
import type { MinCount, People } from './people.ts'

export interface HeldSamples {
  readonly count: number
  /** Row-major, with one row per sample. Samples with the same number in a column share a reading. */
  readonly readingRows?: Uint32Array | undefined
  readonly people?: People | undefined
}

/** Returns how many samples always include `floor` distinct readings and people. Above `count` if no number does. */
export function raiseFloor(floor: number, { count, readingRows, people }: HeldSamples): number {
  if (floor <= 1) return floor
  const width = (readingRows?.length ?? 0) / count
  let raised = people ? Math.max(floor, countEnough(floor, people.slice())) : floor
  for (let column = 0; column < width; column++) {
    const readings = new Uint32Array(count).map(
      (_, sample) => readingRows?.[sample * width + column] as number,
    )
    raised = Math.max(raised, countEnough(floor, readings))
  }
  return raised
}

/** Like `raiseFloor`, but raises the count only for repeated readings, because a Tally counts people itself. */
export function toMinCount(floor: number, { count, readingRows, people }: HeldSamples): MinCount {
  return { count: raiseFloor(floor, { count, readingRows }), people: people && { ids: people, count: floor } }
}

/** Returns how many entries of `owners` always include `floor` distinct values. Sorts `owners` in place. */
function countEnough(floor: number, owners: Uint32Array | Float64Array): number {
  owners.sort()
  const repeats = new Uint32Array(owners.length)
  for (let at = 0, first = 0; at < owners.length; at++) {
    if (owners[at] !== owners[first]) first = at
    repeats[first] = at - first + 1
  }
  return sum(repeats.sort().subarray(1 - floor)) + 1
}
