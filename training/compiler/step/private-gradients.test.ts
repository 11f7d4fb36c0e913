/*
 * Tests the DP-SGD properties that training.test.ts does not cover. That file compares with golden runs of a
 * per-example loop in PyTorch.
 */
import { readFileSync } from 'node:fs'

import { describe, expect, it } from 'vitest'

import { compileTraining } from '../compile.ts'
import type { TrainingConfigurationInput } from '../../configuration.ts'
import { readModel } from '../../onnx/read.ts'
import { Random } from '../../random.ts'
import { LocalTrainer } from '../../runtime/local-trainer.ts'
import { someNumbers } from '../../testdata/models.ts'

const CNN = readModel(readFileSync(new URL('../../testdata/cnn.onnx', import.meta.url)))

const SAMPLES = {
  x: Float32Array.from(someNumbers(8 * 64)),
  y: Int32Array.from({ length: 8 }, (_, index) => index % 4),
  count: 8,
}

const CONFIGURATION: TrainingConfigurationInput = {
  loss: { type: 'SoftmaxCrossEntropy' },
  optimizer: { type: 'SGD' },
  batchSize: 4,
  privacy: { clippingNorm: 0.01, noiseMultiplier: 0 },
}

async function train(changes: Partial<TrainingConfigurationInput>, noiseSeed?: number) {
  const compiled = await compileTraining(CNN, {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD', momentum: 0.5 },
    batchSize: 4,
    frozen: ['*.running_*'],
    ...changes,
  })
  const trainer = await LocalTrainer.load(compiled)
  const parameters = new Float32Array(compiled.initialParameters.buffer)
  const request = { parameters, samples: SAMPLES, epochs: 2, learningRate: 0.05, seed: 1 }
  return await trainer.trainEpochs({ ...request, ...(noiseSeed !== undefined && { noiseSeed }) })
}

describe('DP-SGD', () => {
  it('equals plain training when clipping and noise are off, even with Dropout', async () => {
    const want = await train({})
    const got = await train({ privacy: { clippingNorm: 1e6, noiseMultiplier: 0 } })
    expect(got.loss).toBeCloseTo(want.loss, 5)
    for (const [index, value] of want.parameters.entries())
      expect(got.parameters[index]).toBeCloseTo(value, 5)
  })

  it('bounds the parameter change by the clipping norm', async () => {
    const compiled = await compileTraining(CNN, { ...CONFIGURATION, frozen: ['*.running_*'] })
    const start = new Float32Array(compiled.initialParameters.buffer)
    const { parameters } = await train(CONFIGURATION)
    const distance = Math.hypot(...parameters.map((value, index) => value - start[index]!))
    // Four steps at learning rate 0.05, each with a gradient norm of at most 0.01.
    expect(distance).toBeLessThanOrEqual(4 * 0.05 * 0.01 * 1.0001)
    expect(distance).toBeGreaterThan(0.0001)
  })

  it('gives results that depend on the noise seed but not on stepsPerCall', async () => {
    const privacy = { clippingNorm: 0.5, noiseMultiplier: 1 }
    const one = await train({ privacy }, 7)
    expect(await train({ privacy, stepsPerCall: 2 }, 7)).toEqual(one)
    expect((await train({ privacy }, 8)).parameters).not.toEqual(one.parameters)
  })

  it('requires a noise seed if and only if the model adds noise', async () => {
    const privacy = { clippingNorm: 0.5, noiseMultiplier: 1 }
    await expect(train({ privacy })).rejects.toThrow('noiseSeed is missing; the model adds noise')
    await expect(train({}, 7)).rejects.toThrow('noiseSeed was given, but the model adds no noise')
  })

  it('rejects BatchNormalization whose running statistics are not frozen', async () => {
    const privacy = { clippingNorm: 0.5, noiseMultiplier: 1 }
    await expect(train({ privacy, frozen: [] })).rejects.toThrow(
      /privacy is incompatible with BatchNormalization.*freeze its running statistics \(such as "1.running_mean"\)/,
    )
  })

  it.each([
    { privacy: { clippingNorm: 0, noiseMultiplier: 1 }, want: /privacy.clippingNorm/ },
    { privacy: { clippingNorm: 1, noiseMultiplier: -1 }, want: /privacy.noiseMultiplier/ },
    { privacy: { clippingNorm: 1 } as never, want: /privacy.noiseMultiplier/ },
  ])('rejects the settings $privacy', async ({ privacy, want }) => {
    await expect(train({ privacy })).rejects.toThrow(want)
  })
})

describe('Random.fillNormal', () => {
  it('fills an odd-length array with values whose moments match the standard normal distribution', () => {
    const numbers = new Float32Array(100_001)
    new Random(5, 2).fillNormal(numbers)
    const moment = (power: number): number =>
      numbers.reduce((sum, value) => sum + value ** power, 0) / numbers.length
    expect(Math.abs(moment(1))).toBeLessThan(0.015)
    expect(Math.abs(moment(2) - 1)).toBeLessThan(0.02)
    expect(Math.abs(moment(3))).toBeLessThan(0.04)
    expect(Math.abs(moment(4) - 3)).toBeLessThan(0.12)
    expect(numbers.at(-1)).not.toBe(0)
  })
})
