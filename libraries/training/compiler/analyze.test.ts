import { describe, expect, it } from 'vitest'

import { compileTraining } from './compile.ts'
import { checkTrainability } from './trainability.ts'
import { type Model, readModel } from '../onnx/read.ts'
import { filled, modelBytes, node, weight, x } from '../testdata/models.ts'

function normalized(...shape: (number | string)[]): Model {
  const nodes = [node('BatchNormalization', ['x', 'scale', 'bias', 'mean', 'variance'], 'y')]
  const initializers = { scale: weight(3), bias: weight(3), mean: weight(3), variance: filled(2, 3) }
  return readModel(modelBytes({ inputs: [x(...shape)], nodes, initializers }))
}

const SETTINGS = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 1 } as const

describe('BatchNormalization with few rows', () => {
  it.each([{ shape: [3] }, { shape: [3, 1, 1] }])(
    'rejects batchSize 1 for samples of shape $shape',
    async ({ shape }) => {
      await expect(compileTraining(normalized('batch', ...shape), SETTINGS)).rejects.toThrow(
        /^batchSize is 1, but BatchNormalization .* raise batchSize, .* \["mean", "variance"\] to frozenParameters$/,
      )
    },
  )

  it.each([
    { name: 'several values per channel', shape: [3, 2], settings: {} },
    { name: 'frozen statistics', shape: [3], settings: { frozen: ['mean', 'variance'] } },
    {
      name: 'single rows in evaluation only',
      shape: [3],
      settings: { batchSize: 2, evaluationBatchSize: 1 },
    },
  ])('accepts $name', async ({ shape, settings }) => {
    const { manifest } = await compileTraining(normalized('batch', ...shape), { ...SETTINGS, ...settings })
    expect(manifest.trainableCount).toBe(6)
  })

  it('does not split a batch into shards of one row', async () => {
    const settings = { ...SETTINGS, batchSize: 2, threads: 2, update: 'Host' } as const
    expect((await compileTraining(normalized('batch', 3), settings)).manifest.shards).toBe(1)
  })

  it('reports a model that was exported with one row as trainable', async () => {
    expect(await checkTrainability(normalized(1, 3))).toEqual({ problems: [], warnings: [] })
  })
})
