// Draws the samples of a large test set that are scored after every round. The final model is scored on all samples.
import { Random } from '#training/random.ts'
import { spreadIndices } from './fleet/listed-files.ts'

export const DRAWN_SAMPLES = 5000

export type TestPart = 'Draw' | 'All'

/**
 * Returns undefined if the test set is small enough to be scored whole. Takes one sample from each of equal intervals,
 * because files are often sorted. Its place in the interval is random, because rows often repeat with a period.
 */
export function drawTestSamples(count: number): Uint32Array | undefined {
  if (count <= DRAWN_SAMPLES) return undefined
  const random = new Random(1)
  return spreadIndices(count, DRAWN_SAMPLES).map(
    (start, index, starts) => start + random.below((starts[index + 1] ?? count) - start),
  )
}
