// DP-SGD with a sampling rate, and with groups as the protected unit.
import { readFileSync } from 'node:fs'

import { afterAll, describe, expect, it, vi } from 'vitest'

import { compileTraining } from '../../compiler/compile.ts'
import { readModel } from '../../onnx/read.ts'
import { Random } from '../../random.ts'
import { someNumbers } from '../../testdata/models.ts'
import { scriptSteps } from '../../testing/scripted-steps.ts'
import { LocalTrainer } from '../local-trainer.ts'
import type { PrivateSteps } from '../requests.ts'
import { type SampleSource, selectSource, toSource, withWeights } from '../sample-source.ts'
import { shuffleSecretly } from './units.ts'

const MODEL = readModel(readFileSync(new URL('../../testdata/regression.onnx', import.meta.url)))
const NORM = 0.5
const BATCH = 4
/** Groups of 1, 2, 4, 5 and 23 samples, and two more of 1. A graph call takes four samples. */
const MEMBERS = [[0], [1, 7], [2, 8, 9, 36], [3, 10, 11, 12, 35], [4, ...range(22, 13)], [5], [6]]
const COUNT = MEMBERS.flat().length
const ALL = range(MEMBERS.length)
const GROUPS = Uint32Array.from(
  range(COUNT),
  (row) => 4e9 - 1000 * MEMBERS.findIndex((rows) => rows.includes(row)),
)

function range(length: number, first = 0): number[] {
  return Array.from({ length }, (_, index) => first + index)
}

async function load(clippingNorm: number) {
  const compiled = await compileTraining(MODEL, {
    loss: { type: 'MeanSquaredError' },
    optimizer: { type: 'SGD' },
    batchSize: BATCH,
    privacy: { clippingNorm, noiseMultiplier: 1 },
  })
  return {
    trainer: await LocalTrainer.load(compiled),
    start: new Float32Array(compiled.initialParameters.buffer),
  }
}

const clipping = await load(NORM)
const loose = await load(1e9)
afterAll(async () => await Promise.all([clipping.trainer.close(), loose.trainer.close()]))

function createSource(weight: (row: number) => number, firstValue = 1): SampleSource {
  const x = Float32Array.from(someNumbers(COUNT * 4))
  x[4] = firstValue
  const weights = Float32Array.from(range(COUNT), weight)
  return toSource({ x, y: Float32Array.from(someNumbers(COUNT * 2, 3)), count: COUNT, weights })
}

const grouped = (source: SampleSource): SampleSource => ({ ...source, protectedGroups: GROUPS })

async function train({ trainer, start }: typeof loose, samples: SampleSource, privacy: PrivateSteps) {
  const request = { parameters: start, samples, epochs: 1, learningRate: 1, seed: 1 }
  return await trainer.trainEpochs({ ...request, privacy: { samplingRate: 0.3, ...privacy } })
}

/** The clipped sum of one step. */
async function sumUp(model: typeof loose, samples: SampleSource, batch: number[]): Promise<number[]> {
  let found: number[] = []
  await train(model, samples, scriptSteps([batch], { addNoise: (sum) => void (found = [...sum]) }))
  return found
}

const add = (vectors: number[][]): number[] =>
  vectors.reduce((sum, vector) => sum.map((value, i) => value + vector[i]!))
const distance = (one: number[], other: number[]): number =>
  Math.hypot(...one.map((value, i) => value - other[i]!))

async function computeMeans(source: SampleSource): Promise<number[][]> {
  const gradients: number[][] = []
  for (const row of range(COUNT)) gradients.push(await sumUp(loose, source, [row]))
  return MEMBERS.map((rows) => add(rows.map((row) => gradients[row]!)).map((value) => value / rows.length))
}

describe('protected groups', () => {
  it.each([
    { name: 'all', weight: () => 100 },
    { name: 'no', weight: () => 0.001 },
    { name: 'some', weight: (row: number) => [0.01, 3, 1e-44][row % 3]! },
  ])('adds each group’s clipped mean gradient, if $name means are too long', async ({ weight }) => {
    const source = createSource(weight)
    const means = await computeMeans(source)
    const want = add(
      means.map((mean) => mean.map((value) => value * Math.min(1, NORM / Math.hypot(...mean)))),
    )
    expect(distance(await sumUp(clipping, grouped(source), ALL), want) / Math.hypot(...want)).toBeLessThan(
      1e-5,
    )
  })

  it.each([1e3, 1e20])('lets a group of any size move the sum by the norm, at weight %d', async (weight) => {
    const source = grouped(createSource(() => weight))
    const whole = await sumUp(clipping, source, ALL)
    for (const group of ALL)
      expect(distance(whole, await sumUp(clipping, source, ALL.toSpliced(group, 1)))).toBeCloseTo(NORM, 6)
  })

  it('counts a gradient that is not finite as zero', async () => {
    const source = grouped(createSource(() => 100, NaN))
    expect(Math.hypot(...(await sumUp(clipping, source, [1])))).toBeCloseTo(NORM, 6)
    const broken = selectSource(source, Uint32Array.of(1, 1, 0))
    expect(await sumUp(clipping, broken, [0, 1])).toEqual(await sumUp(clipping, broken, [1]))
  })

  it('measures the norms of the groups', async () => {
    const source = createSource(() => 2)
    const privacy = scriptSteps([[], ALL], { steps: 1, measuresNorms: true })
    const { gradientNorms } = await train(clipping, grouped(source), privacy)
    expect(gradientNorms).toEqual(
      (await computeMeans(source)).map((mean): unknown => expect.closeTo(Math.hypot(...mean), 4)),
    )
  })

  it('stay with subsets and with other weights', () => {
    const subset = selectSource(grouped(createSource(() => 1)), Uint32Array.of(7, 0))
    expect(withWeights(subset, undefined)).toMatchObject({ protectedGroups: Uint32Array.of(4e9 - 1000, 4e9) })
  })

  it('need a sampling rate', async () => {
    const privacy = scriptSteps([[]], { samplingRate: undefined })
    await expect(train(clipping, grouped(createSource(() => 1)), privacy)).rejects.toThrow('samplingRate')
  })
})

describe('a sampling rate', () => {
  const source = createSource(() => 1)

  it.each([
    { name: 'samples', samples: source, units: COUNT },
    { name: 'groups', samples: grouped(source), units: MEMBERS.length },
    { name: 'an empty source', samples: selectSource(grouped(source), new Uint32Array()), units: 0 },
  ])('applies to $name, and the noise is divided by the batch size', async ({ samples, units }) => {
    const sampleBatch = vi.fn(() => new Uint32Array())
    const privacy = scriptSteps([[]], { sampleBatch, addNoise: (sum) => sum.fill(1) })
    const { parameters } = await train(clipping, samples, privacy)
    expect(sampleBatch.mock.calls).toEqual([[units, 0.3]])
    for (const [i, value] of parameters.entries())
      expect(value - clipping.start[i]!).toBeCloseTo(-1 / BATCH, 6)
  })

  it('takes a batch in every order equally often', () => {
    const random = new Random(1)
    const fillRandom = (words: Uint32Array): void => words.set(words.map(() => random.uint32()))
    const orders = range(6000).map(() => {
      const batch = Uint32Array.of(1, 2, 3)
      shuffleSecretly(batch, { fillRandom })
      return batch.join('')
    })
    for (const order of ['123', '132', '213', '231', '312', '321'])
      expect(Math.abs(orders.filter((each) => each === order).length - 1000)).toBeLessThan(120)
  })
})
