/*
 * Compiles one model for several batch sizes. Clients with different batch sizes must be able to train together, so the
 * layout of the parameters and the persistent state must not depend on the batch size.
 */
import { readFileSync } from 'node:fs'

import { describe, expect, it } from 'vitest'

import { compileTraining } from './compile.ts'
import type { TrainingConfigurationInput } from '../configuration.ts'
import type { TrainingManifest } from '../manifest.ts'
import { readModel } from '../onnx/read.ts'
import { LocalTrainer } from '../runtime/local-trainer.ts'
import { someNumbers } from '../testdata/models.ts'

const CNN = readModel(readFileSync(new URL('../testdata/cnn.onnx', import.meta.url)))

const configurations: { name: string; configuration: Omit<TrainingConfigurationInput, 'batchSize'> }[] = [
  {
    name: 'SGD with momentum',
    configuration: { loss: { type: 'SoftmaxCrossEntropy' }, optimizer: { type: 'SGD', momentum: 0.9 } },
  },
  {
    name: 'AdamW with a frozen layer, clipping and dynamic regularization',
    configuration: {
      loss: { type: 'SoftmaxCrossEntropy' },
      optimizer: { type: 'AdamW' },
      objective: { type: 'FedDyn', alpha: 0.1 },
      gradientClipping: { type: 'Norm', maximum: 1 },
      frozen: ['0.*'],
    },
  },
]

describe('compiling for several batch sizes', () => {
  it.each(configurations)(
    'keeps the parameter layout independent of the batch size: $name',
    async ({ configuration }) => {
      const [first, ...others] = await Promise.all(
        [1, 7, 32].map((batchSize) => compileTraining(CNN, { ...configuration, batchSize })),
      )
      const layout = ({
        parameters,
        state,
        constants,
        parameterCount,
        trainableCount,
      }: TrainingManifest) => ({
        parameters: parameters.map(({ name, shape, offset, trainable }) => ({
          name,
          shape,
          offset,
          trainable,
        })),
        state: state.map(({ name, shape, initial }) => ({ name, shape, initial })),
        constants,
        counts: [parameterCount, trainableCount],
      })
      for (const other of others) {
        expect(layout(other.manifest)).toEqual(layout(first!.manifest))
        expect(other.initialParameters).toEqual(first!.initialParameters)
      }
    },
  )

  it('resumes training after the batch size changes', async () => {
    const { configuration } = configurations[0]!
    const samples = {
      x: Float32Array.from(someNumbers(24 * 64)),
      y: Int32Array.from({ length: 24 }, (_, index) => index % 4),
      count: 24,
    }
    const small = await compileTraining(CNN, { ...configuration, batchSize: 5 })
    const large = await compileTraining(CNN, { ...configuration, batchSize: 24 })
    const start = new Float32Array(small.initialParameters.buffer)
    const request = { samples, epochs: 8, learningRate: 0.05, seed: 1 }
    const before = await LocalTrainer.load(small)
    const { parameters } = await before.trainEpochs({ ...request, parameters: start })
    const { metrics } = await before.evaluate({ parameters, samples })
    const trainer = await LocalTrainer.load(large)
    const second = await trainer.trainEpochs({ ...request, parameters, measureInitialLoss: true })
    expect(second.initialLoss).toBeCloseTo(metrics.loss!, 5)
    const after = await trainer.evaluate({ parameters: second.parameters, samples })
    expect(after.metrics.loss).toBeLessThan(metrics.loss!)
  })
})
