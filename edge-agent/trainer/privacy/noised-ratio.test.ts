// Audits the metric's sum and count on neighboring sets of held-out samples.
import { readFileSync } from 'node:fs'

import * as fc from 'fast-check'
import { afterAll, describe, expect, it } from 'vitest'

import { ROWS_GUARANTEE } from '#federation/coordinator/testing/protection.ts'
import { compileTraining, LocalTrainer, readModel, type SampleSource, toSource } from '#training/index.ts'

import { measureNoisedRatio, type RowsEvaluator } from './noised-ratio.ts'
import { checkGroups } from './rows-job.ts'

const MAXIMUM = ROWS_GUARANTEE.metric.maximum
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

/** A unit is the labels of its samples. Groups are interleaved, as they may be in a file. */
function toSamples(units: readonly number[][]): SampleSource {
  const rows = units
    .flatMap((labels, group) => labels.map((label, place) => ({ label, group, place })))
    .sort((a, b) => a.place - b.place)
  const y = Float32Array.from(rows.flatMap(({ label }) => [label, 0]))
  const source = toSource({ x: new Float32Array(4 * rows.length), y, count: rows.length })
  return { ...source, protectedGroups: Uint32Array.from(rows, ({ group }) => group) }
}

const createJob = (groupBy?: string[], metricNoiseMultiplier = 1e-9, secret = 0) => ({
  guarantee: { ...ROWS_GUARANTEE, groupBy, metricNoiseMultiplier },
  secret: new Uint8Array(Uint32Array.of(secret, 0, 0, 0, 0, 0, 0, 0).buffer),
})

/** Returns the two numbers that have independent noise. */
async function measure(samples: SampleSource, job = createJob(), evaluator: RowsEvaluator = trainer) {
  const { sum, count } = await measureNoisedRatio(evaluator, { parameters, samples }, job)
  return [sum / MAXIMUM, count - sum / MAXIMUM] as const
}

describe.each([
  { unit: 'row', groupBy: undefined, maxLength: 1 },
  { unit: 'group', groupBy: ['patient'], maxLength: 6 },
])('one $unit', ({ groupBy, maxLength }) => {
  const label = fc.oneof(fc.float({ min: -3, max: 3, noNaN: true }), fc.constantFrom(1000, 3e38))
  const unit = fc.array(label, { minLength: 1, maxLength })

  it('moves the pair by at most 1 if it is added or removed, and by at most √2 if it is changed', async () => {
    const property = fc.property(fc.array(unit, { maxLength: 4 }), unit, unit, async (rest, one, other) => {
      const without = await measure(toSamples(rest), createJob(groupBy))
      const added = await measure(toSamples([one, ...rest]), createJob(groupBy))
      const changed = await measure(toSamples([other, ...rest]), createJob(groupBy))
      expect(Math.hypot(added[0] - without[0], added[1] - without[1])).toBeLessThan(1 + 1e-5)
      expect(Math.hypot(added[0] - changed[0], added[1] - changed[1])).toBeLessThan(Math.SQRT2 + 1e-5)
      expect(added[0] + added[1]).toBeCloseTo(rest.length + 1, 4)
    })
    await fc.assert(property, { numRuns: 40 })
  })
})

it('gives a group the mean of its clamped values', async () => {
  const [alone] = await measure(toSamples([[0.5]]))
  const [share] = await measure(toSamples([[0.5, 1000]]), createJob(['patient']))
  expect(share).toBeCloseTo((alone + 1) / 2, 4)
})

it('releases independent noise of the full deviation, and nothing else, without samples', async () => {
  const pairs: Awaited<ReturnType<typeof measure>>[] = []
  for (let secret = 0; secret < 1000; secret++)
    pairs.push(await measure(toSamples([]), createJob(undefined, 5, secret)))
  const getMoment = (first: 0 | 1, second: 0 | 1) =>
    pairs.reduce((sum, pair) => sum + pair[first] * pair[second], 0) / 1000 / 25
  for (const error of [getMoment(0, 0) - 1, getMoment(1, 1) - 1, getMoment(0, 1)])
    expect(Math.abs(error)).toBeLessThan(0.12)
})

it('does not fail if every label is ignored', async () => {
  const manifest = { ...trainer.manifest, label: { ...trainer.manifest.label, ignores: true as const } }
  const samples = toSource({ x: new Float32Array(4), y: Float32Array.of(NaN, NaN), count: 1 })
  const evaluate = () => Promise.reject(new Error('all labels are ignored'))
  expect(await measure(samples, createJob(), { manifest, evaluate })).toEqual(await measure(toSamples([])))
})

it('counts more rows than the finest grid of the noise holds', async () => {
  const rows = 2 ** 22 + 1
  const evaluate: RowsEvaluator['evaluate'] = ({ onMetrics }) => {
    for (let row = 0; row < rows; row++) onMetrics?.({ loss: 0 }, row)
    return Promise.resolve(undefined as never)
  }
  const [, rest] = await measure(toSamples([[0]]), createJob(), { manifest: trainer.manifest, evaluate })
  expect(rest).toBeCloseTo(rows, 3)
})

it.each(['training', 'heldOut'])(
  'fails if the guarantee has groups, and the %s samples have none',
  (side) => {
    const grouped = { training: toSamples([[0]]), heldOut: toSamples([[1]]) }
    const bare = { ...grouped, [side]: { ...grouped.training, protectedGroups: undefined } }
    checkGroups(grouped, createJob(['patient']))
    expect(() => checkGroups(bare, createJob(['patient']))).toThrow('the samples have no groups')
  },
)
