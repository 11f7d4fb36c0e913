import type { PrivateSteps } from '../runtime/requests.ts'

/** DP-SGD with given batches, without noise, and with random numbers for which Dropout keeps every value. */
export function scriptSteps(
  batches: readonly (readonly number[])[],
  more: Partial<PrivateSteps> = {},
): PrivateSteps {
  const pending = [...batches]
  return {
    steps: batches.length,
    sampleBatch: () => Uint32Array.from(pending.shift() ?? []),
    addNoise: () => {},
    fillRandom: (words) => words.fill(0xffff_ffff),
    ...more,
  }
}

/** Every step takes all `count` samples. */
export function scriptFullBatches(count: number, steps: number): PrivateSteps {
  return scriptSteps(Array.from({ length: steps }, () => Array.from({ length: count }, (_, row) => row)))
}
