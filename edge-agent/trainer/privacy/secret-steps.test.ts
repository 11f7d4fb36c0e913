import { describe, expect, it } from 'vitest'

import { referenceKernels } from '#kernels/reference-kernels.ts'
import type { PrivateSteps } from '#training/index.ts'

import { createSecretSteps } from './secret-steps.ts'

const create = (byte: number) => createSecretSteps(new Uint8Array(32).fill(byte), 1)
const mean = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / values.length

function drawNoise(source: PrivateSteps, length: number): Float32Array {
  const sum = { sums: new Float64Array(length), values: new Float32Array(length) }
  source.takeNoisyMean(sum, { sensitivity: 0.5, noiseMultiplier: 12, divisor: 3 }, referenceKernels)
  return sum.values
}

describe('batches', () => {
  const count = 20
  const rate = 0.1
  const steps = 20_000
  const source = create(1)
  const batches = Array.from({ length: steps }, () => source.sampleBatch(count, rate))
  /** Within four standard errors. */
  const expectShare = (isIn: (batch: Uint32Array, step: number) => boolean, want: number): void => {
    const share = batches.filter(isIn).length / steps
    expect(Math.abs(share - want)).toBeLessThan(4 * Math.sqrt((want * (1 - want)) / steps))
  }

  it('have each row at the sampling rate, at most once', () => {
    for (let row = 0; row < count; row++) expectShare((batch) => batch.includes(row), rate)
    expect(
      batches.every((batch) => new Set(batch).size === batch.length && batch.every((row) => row < count)),
    ).toBe(true)
  })

  it('are independent between rows and between steps, so some are empty', () => {
    expectShare((batch) => batch.includes(4) && batch.includes(5), rate ** 2)
    expectShare((batch, step) => batch.includes(4) && batches[step - 1]?.includes(4) === true, rate ** 2)
    expectShare((batch) => batch.length === 0, (1 - rate) ** count)
  })

  it('have every row at rate 1', () => {
    expect([...create(1).sampleBatch(3, 1)]).toEqual([0, 1, 2])
  })
})

it('adds new noise of the requested size in each step', () => {
  const source = create(2)
  const first = drawNoise(source, 20_000)
  const second = drawNoise(source, 20_000)
  expect(Math.sqrt(mean([...first].map((value) => value ** 2)))).toBeCloseTo(2, 1)
  expect(Math.abs(mean([...first].map((value, i) => value * second[i]!)))).toBeLessThan(0.12)
})

it('derives batches, noise and other random numbers from the secret alone', () => {
  const draw = (byte: number) => {
    const source = create(byte)
    const noise = drawNoise(source, 4)
    const words = new Uint32Array(4)
    source.fillRandom(words)
    return [source.sampleBatch(1000, 0.1), noise, words]
  }
  expect(draw(3)).toEqual(draw(3))
  for (const [index, other] of draw(4).entries()) expect(other).not.toEqual(draw(3)[index])
})
