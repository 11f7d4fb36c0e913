import type { PrivateSteps } from '../runtime/requests.ts'

interface Script extends Partial<PrivateSteps> {
  /** Sees each step's clipped sum, and may change it. */
  readonly addNoise?: (sum: Float64Array, scale: { sensitivity: number; noiseMultiplier: number }) => void
}

/** DP-SGD with given batches, without noise, and with random numbers for which Dropout keeps every value. */
export function scriptSteps(
  batches: readonly (readonly number[])[],
  { addNoise, ...more }: Script = {},
): PrivateSteps {
  const pending = [...batches]
  return {
    steps: batches.length,
    sampleBatch: () => Uint32Array.from(pending.shift() ?? []),
    takeNoisyMean({ sums, values }, { divisor, ...scale }) {
      const sum = sums.map((earlier, i) => earlier + (values[i] as number))
      addNoise?.(sum, scale)
      values.set(sum.map((value) => value / divisor))
      sums.fill(0)
    },
    fillRandom: (words) => words.fill(0xffff_ffff),
    ...more,
  }
}

/** Every step takes all `count` samples. */
export function scriptFullBatches(count: number, steps: number): PrivateSteps {
  return scriptSteps(Array.from({ length: steps }, () => Array.from({ length: count }, (_, row) => row)))
}
