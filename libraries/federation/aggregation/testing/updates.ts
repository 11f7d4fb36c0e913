// Updates and comparisons for the contract tests of the strategies.
import { expect } from 'vitest'
import { sameBits } from '#kernels/testing/values.ts'
import type { Strategy } from '../strategy.ts'
import type { MergeResult, TestUpdate } from './merging.ts'

/** Updates with varied magnitudes, sample counts, steps, losses and staleness. */
export function variedUpdates(strategy: Strategy, count: number, length: number): TestUpdate[] {
  const total = length * (1 + strategy.sections.length)
  return Array.from({ length: count }, (_, k) => ({
    participant: `node-${String(k).padStart(2, '0')}`,
    samples: 1 + ((k * 7) % 5),
    steps: 1 + ((k * 3) % 4),
    initialLoss: 0.5 + (k % 3),
    staleness: k % 4,
    values: Float32Array.from({ length: total }, (_v, i) => Math.sin(i * 0.7 + k * k) * 10 ** ((i % 7) - 3)),
  }))
}

export function equalUpdates(strategy: Strategy, count: number, values: readonly number[]): TestUpdate[] {
  const all = [...values, ...strategy.sections.flatMap(() => values)]
  return Array.from({ length: count }, (_, k) => ({ participant: `node-${k}`, samples: 3, values: all }))
}

export const expectSame = (got: MergeResult, want: MergeResult): void => {
  expect(sameBits(got.parameters, want.parameters)).toBe(true)
  for (const [k, vector] of want.state.entries()) expect(sameBits(got.state[k]!, vector)).toBe(true)
}
