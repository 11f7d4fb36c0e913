import { readFileSync } from 'node:fs'

import { afterAll, expect, it } from 'vitest'

import { ROWS_GUARANTEE } from '#federation/coordinator/testing/protection.ts'
import { getNominalHeldOut, type RowsGuarantee } from '#federation/privacy/settings.ts'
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

async function evaluate(
  { first = 0, noise = 1e-8, secret = 0, name = 'loss', nominal = COUNT },
  weights?: Float32Array,
) {
  const guarantee = {
    metric: { name, maximum: 3 },
    metricNoiseMultiplier: noise,
    minRows: nominal,
    holdoutFraction: 0.5,
  } as RowsGuarantee
  const job = { guarantee, secret: new Uint8Array(32).fill(secret) }
  return (
    await evaluateWithNoise(trainer, { parameters, samples: { ...createSamples(first), weights } }, job)
  ).metrics
}

it('gives the mean if there is no noise and no sample exceeds the maximum', async () => {
  const { metrics } = await trainer.evaluate({ parameters, samples: createSamples() })
  expect(await evaluate({})).toEqual({ loss: expect.closeTo(metrics.loss!, 6) as unknown })
})

it.each([1000, 3e38, NaN])('counts a sample with the value %d as the maximum', async (first) => {
  const moved = (await evaluate({ first }))['loss']! - (await evaluate({}))['loss']!
  expect(moved).toBeGreaterThan(2 / COUNT)
  expect(moved).toBeLessThanOrEqual(3 / COUNT)
})

it('adds noise of multiplier · maximum to the sum', async () => {
  const exact = (await evaluate({}))['loss']!
  let squares = 0
  for (let secret = 0; secret < 250; secret++)
    squares += ((await evaluate({ noise: 2, secret }))['loss']! - exact) ** 2
  expect(Math.abs(Math.sqrt(squares / 250) / ((2 * 3) / COUNT) - 1)).toBeLessThan(0.15)
})

it('gives a larger node its mean, with noise that does not depend on its number of samples', async () => {
  const getLoss = async (settings: object) => (await evaluate(settings))['loss']!
  const exact = await getLoss({})
  expect(await getLoss({ nominal: 2 })).toBeCloseTo(exact, 6)
  const noiseOfSum = COUNT * ((await getLoss({ noise: 2 })) - exact)
  expect(2 * ((await getLoss({ noise: 2, nominal: 2 })) - exact)).toBeCloseTo(noiseOfSum, 4)
})

it('never scales a sum up, which would raise its sensitivity', async () => {
  expect((await evaluate({ nominal: 2 * COUNT }))['loss']).toBeCloseTo((await evaluate({}))['loss']! / 2, 6)
})

it('releases nothing if the model lacks the metric', async () => {
  expect(await evaluate({ name: 'accuracy' })).toEqual({})
})

it('samples at the accounted rate on a node that has drawn fewer than minRows training samples', () => {
  const draw = (rate: number) =>
    createSteps({ guarantee: ROWS_GUARANTEE, secret: new Uint8Array(32) }).sampleBatch(380, rate)
  expect(draw(1)).toEqual(draw(8 / 400))
  expect(draw(1).length).toBeGreaterThan(draw(1 / 400).length)
})

it.each([
  { split: 'Random', minRows: 400, independentRows: undefined, want: 100 },
  { split: 'Tail', minRows: 400, independentRows: true, want: 100 },
  { split: 'Random', minRows: 400, independentRows: true, want: 82 },
  { split: 'Random', minRows: 16, independentRows: true, want: 2 },
] as const)('expects $want held-out samples with $split and minRows $minRows', ({ want, ...changes }) => {
  expect(getNominalHeldOut({ ...ROWS_GUARANTEE, ...changes })).toBe(want)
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
