import { describe, expect, it } from 'vitest'

import { compileTraining } from '../compiler/compile.ts'
import { LocalTrainer } from '../runtime/local-trainer.ts'
import { modelBytes, node, weight } from '../testdata/models.ts'
import { readModel } from './read.ts'

const model = readModel(
  modelBytes({
    nodes: [node('MatMul', ['x', 'filters'], 'h'), node('MatMul', ['h', 'out.weight'], 'y')],
    initializers: { filters: weight(3, 3), 'out.weight': weight(3, 1) },
  }),
)

describe('the message of diverged training', () => {
  it.each([
    {
      frozen: [],
      want: /: [^;]*; treated as trainable: "filters"; add .* to frozenParameters, .*; otherwise a smaller/,
    },
    { frozen: ['filters'], want: /: [^;]*; a smaller learning rate or scaled inputs would help$/ },
  ])('names the possible buffers that are not among $frozen', async ({ frozen, want }) => {
    const exported = { ...model, metadata: { ...model.metadata, keepsNames: true } }
    const settings = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 1 } as const
    const compiled = await compileTraining(exported, { ...settings, frozen })
    expect(compiled.warnings).toHaveLength(1 - frozen.length)
    const trainer = await LocalTrainer.load(compiled)
    const parameters = new Float32Array(compiled.initialParameters.buffer)
    const samples = { x: Float32Array.of(1, 2, 3), y: Float32Array.of(1), count: 1 }
    await expect(
      trainer.trainEpochs({ parameters, samples, epochs: 9, learningRate: 1e20, seed: 1 }),
    ).rejects.toThrow(want)
    await trainer.close()
  })
})
