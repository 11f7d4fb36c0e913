import { expect, it } from 'vitest'

import { compileTraining, LocalTrainer, readModel } from '../../index.ts'
import { modelBytes, node, someNumbers, weight } from '../../testdata/models.ts'

it('a Transpose without perm reverses the axes in training as it does in evaluation', async () => {
  const nodes = [node('Transpose', ['w'], 't'), node('MatMul', ['x', 't'], 'y')]
  const compiled = await compileTraining(
    readModel(modelBytes({ nodes, initializers: { w: weight(3, 3) } })),
    {
      loss: { type: 'MeanSquaredError' },
      optimizer: { type: 'SGD' },
      batchSize: 2,
    },
  )
  const trainer = await LocalTrainer.load(compiled)
  const { loss, initialLoss = NaN } = await trainer.trainEpochs({
    parameters: new Float32Array(compiled.initialParameters.buffer),
    samples: { x: Float32Array.from(someNumbers(6)), y: new Float32Array(6), count: 2 },
    epochs: 1,
    learningRate: 0.1,
    seed: 1,
    measureInitialLoss: true,
  })
  await trainer.close()
  expect(loss).toBeCloseTo(initialLoss, 5)
})
