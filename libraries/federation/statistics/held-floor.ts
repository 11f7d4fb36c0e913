// A minimum count (`floor`) of 10 samples protects nobody if all 10 come from one person, or repeat one sensor reading
// that was carried forward. This file raises the minimum count to make up for such repeats.
import { sum } from '#util/sum.ts'
import type { MinCount, People } from './people.ts'

export interface HeldSamples {
  readonly count: number
  /** Row-major, with one row per sample. Samples with the same number in a column share a reading. */
  readonly readingRows?: Uint32Array | undefined
  readonly people?: People | undefined
}

/** Raises the minimum count so that any selection of that many samples has `floor` different readings and people. */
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

/** Returns the minimums for a Tally: `floor` people, and enough samples to include `floor` different readings. */
export function toMinCount(floor: number, { count, readingRows, people }: HeldSamples): MinCount {
  return { count: raiseFloor(floor, { count, readingRows }), people: people && { ids: people, count: floor } }
}

/**
 * Returns how many samples one must pick to be sure of `floor` different people or readings. With the ids [a, a, a, b],
 * it takes 4 picks to be sure of 2 people. Sorts `owners`, which has each sample's id.
 */
function countEnough(floor: number, owners: Uint32Array | Float64Array): number {
  owners.sort()
  const repeats = new Uint32Array(owners.length)
  for (let at = 0, first = 0; at < owners.length; at++) {
    if (owners[at] !== owners[first]) first = at
    repeats[first] = at - first + 1
  }
  return sum(repeats.sort().subarray(1 - floor)) + 1
}
