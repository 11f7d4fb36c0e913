import { readFileSync } from 'node:fs'

import { afterAll, expect, it } from 'vitest'

import { ROWS_GUARANTEE } from '#federation/coordinator/testing/protection.ts'
import { compileTraining, LocalTrainer, readModel, toSource } from '#training/index.ts'
import { scriptSteps } from '#training/testing/scripted-steps.ts'
import { someNumbers } from '#training/testdata/models.ts'

import { createSteps, evaluateWithNoise } from './rows-job.ts'

const COUNT = 4
const compiled = await compileTraining(
  readModel(readFileSync(new URL('../../../libraries/training/testdata/regression.onnx', import.meta.url))),
  {
    loss: { type: 'MeanSquaredError' },
    optimizer: { type: 'SGD' },
    batchSize: 2,
    privacy: { clippingNorm: 1, noiseMultiplier: 1 },
  },
)
const trainer = await LocalTrainer.load(compiled)
const parameters = new Float32Array(compiled.initialParameters.buffer)
afterAll(async () => await trainer.close())

function createSamples(first = 0) {
  const x = Float32Array.from(someNumbers(4 * COUNT)).fill(Number.isNaN(first) ? NaN : 0, 0, 1)
  return toSource({ x, y: new Float32Array(2 * COUNT).fill(first || 0, 0, 1), count: COUNT })
}

async function evaluate({ first = 0, name = 'loss' }, weights?: Float32Array) {
  const guarantee = { ...ROWS_GUARANTEE, metric: { name, maximum: 3 }, metricNoiseMultiplier: 1e-6 }
  const request = { parameters, samples: { ...createSamples(first), weights } }
  const { noisedMetric } = await evaluateWithNoise(trainer, request, {
    guarantee,
    secret: new Uint8Array(32),
  })
  return noisedMetric && noisedMetric.sum / noisedMetric.count
}

it('gives the mean if there is no noise and no sample exceeds the maximum', async () => {
  const { metrics } = await trainer.evaluate({ parameters, samples: createSamples() })
  expect(await evaluate({})).toBeCloseTo(metrics.loss!, 4)
})

it.each([1000, 3e38, NaN])('counts a sample with the value %d as the maximum', async (first) => {
  const moved = (await evaluate({ first }))! - (await evaluate({}))!
  expect(moved).toBeGreaterThan(2 / COUNT)
  expect(moved).toBeLessThanOrEqual(3 / COUNT)
})

it('releases nothing if the model lacks the metric', async () => {
  expect(await evaluate({ name: 'accuracy' })).toBeUndefined()
})

it('takes epochs / samplingRate steps at the accounted rate', () => {
  const steps = createSteps({ guarantee: ROWS_GUARANTEE, secret: new Uint8Array(32) })
  expect(steps).toMatchObject({ samplingRate: 0.25, steps: 4 })
})

it('releases the same metric whatever the sample weights are', async () => {
  // In float32, the last weight times its loss overflows.
  const weights = Float32Array.of(1e-30, 7, 1, 3e38)
  expect(await evaluate({}, weights)).toEqual(await evaluate({}))
})

it('weighs a gradient before it clips it, so that no weight exceeds the clipping norm', async () => {
  const measureStep = async (weight: number, other = 1): Promise<number> => {
    const samples = { ...createSamples(), weights: Float32Array.of(other, weight, 1, 1) }
    const request = { parameters, samples, epochs: 1, learningRate: 1, seed: 1, privacy: scriptSteps([[1]]) }
    const trained = (await trainer.trainEpochs(request)).parameters
    return compiled.manifest.batchSize * Math.hypot(...trained.map((value, at) => value - parameters[at]!))
  }
  const small = await measureStep(0.01)
  expect(await measureStep(0.02)).toBeCloseTo(2 * small, 5)
  expect(await measureStep(0.01, 1000)).toBe(small)
  for (const weight of [1000, 1e12]) expect(await measureStep(weight)).toBeCloseTo(1, 4)
})
