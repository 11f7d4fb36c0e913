// Generates the inputs of the golden files from a seed, exactly as testdata/inputs.py does.
import type { TestUpdate } from './merging.ts'

/** A linear congruential generator (Numerical Recipes): numbers in [0, 1) from the 32-bit state. */
export class Lcg {
  #state: number

  constructor(seed: number) {
    this.#state = seed >>> 0
  }

  next(): number {
    this.#state = (Math.imul(this.#state, 1664525) + 1013904223) >>> 0
    return this.#state / 2 ** 32
  }

  below(limit: number): number {
    return Math.floor(this.next() * limit)
  }
}

/** Values are uniform in [−0.7, 1.3). The first `outliers` updates are scaled by 6. */
export function generateUpdates(draw: Lcg, count: number, length: number, outliers: number): TestUpdate[] {
  return Array.from({ length: count }, (_, index) => {
    const samples = 1 + draw.below(9)
    const steps = 1 + draw.below(7)
    const initialLoss = 0.1 + draw.next()
    const staleness = draw.below(5)
    const scale = index < outliers ? 6 : 1
    const values = Float32Array.from({ length }, () => scale * (2 * draw.next() - 0.7))
    const participant = `node-${String(index).padStart(2, '0')}`
    return { participant, samples, steps, initialLoss, staleness, values }
  })
}
