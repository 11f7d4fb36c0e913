import { expect, it } from 'vitest'
import { compileTraining, LocalTrainer, readModel } from '#training/index.ts'
import { toSource } from '#training/runtime/sample-source.ts'
import { modelBytes, node, weight, x as input } from '#training/testdata/models.ts'
import { drawSamples, measureImportance } from './importance.ts'

const WIDTH = 50
const ROWS = 4000
const RARE = 4
const LINEAR = {
  nodes: [node('MatMul', ['x', 'w'], 'y')],
  initializers: { w: weight(WIDTH, 2) },
  inputs: [input('batch', WIDTH)],
}

// After a shuffle of all rows, the rare samples have the common value, and as many common samples have the rare one.
it.each([
  ['balancedAccuracy', 0.5, 0.02],
  ['accuracy', (2 * RARE) / ROWS, 0.005],
])('finds the column that leaks a rare class in a small draw, by %s', async (metric, expected, tolerance) => {
  const configuration = {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD' },
    batchSize: 200,
  } as const
  const compiled = await compileTraining(readModel(modelBytes(LINEAR)), configuration)
  const { manifest } = compiled
  // The second class scores the last column, which is 1 for that class and -1 otherwise.
  const parameters = new Float32Array(manifest.parameterCount)
  parameters[2 * WIDTH - 1] = 1
  const y = new Int32Array(ROWS).fill(1, 0, RARE)
  const x = new Float32Array(ROWS * WIDTH).map((_, at) => 2 * (y[Math.floor(at / WIDTH)] ?? 0) - 1)
  const scored = { source: toSource({ x, y, count: ROWS }), blocks: [], arePeriods: false }
  const groups = Array.from({ length: WIDTH }, (_, at) => ({ name: `c${at}`, places: [at] }))
  const draws = [{ ...(await drawSamples(scored, manifest)), parameters, groups }]
  const trainer = await LocalTrainer.load(compiled)
  const evaluator = { trainer, settings: { minimumSamples: 0 }, signal: new AbortController().signal }
  const job = { kind: 'importance', draws, metric, trained: 0 } as const
  const inputs = await measureImportance(job, evaluator).finally(() => trainer.close())
  expect(inputs?.samples).toBeLessThan(ROWS / 10)
  expect(inputs?.ranked[0]?.name).toBe(`c${WIDTH - 1}`)
  expect(Math.abs((inputs?.ranked[0]?.importance ?? NaN) - expected)).toBeLessThan(tolerance)
})
