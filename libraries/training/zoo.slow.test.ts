/*
 * Trains common model families from real exporter output (zoo/make_*.py). The trainable parameters, the loss at each
 * step and the published model's predictions must all match the original framework.
 */
import { describe, expect, it } from 'vitest'

import { compileTraining } from './compiler/compile.ts'
import { assertTrainable } from './compiler/trainability.ts'
import { readModel } from './onnx/read.ts'
import { publishModel } from './onnx/publish.ts'
import { LocalTrainer } from './runtime/local-trainer.ts'
import { type Golden, predictions, buildTrainRequest, maxAbsoluteError, ZOO, zooFile } from './testing/zoo.ts'

describe('exported models', () => {
  it.each(ZOO)('trains $file with the same results as its framework', async ({ file, frozen, golden }) => {
    const bytes = zooFile(file)
    const { losses, published, trainableCount } = await trainAndPublish(bytes, golden, frozen)
    await assertTrainable(readModel(bytes))
    const outputs = await predictions(published, golden)

    expect(trainableCount).toBe(golden.learning)
    // The reference is float64, so the tolerances must cover float32 rounding. That error is about 6e-8 for a loss near
    // 1, and larger for logits near 8.
    expect(losses.length).toBe(golden.losses.length)
    expect(maxAbsoluteError(losses, golden.losses)).toBeLessThan(5e-7)
    expect(maxAbsoluteError(outputs, golden.outputs)).toBeLessThan(2e-5)
  })
})

describe('scikit-learn linear models', () => {
  it.each(['linear', 'logistic', 'pipeline'])(
    'rejects %s because it uses inference-only operators',
    async (name) => {
      const bytes = zooFile(`sklearn/${name}.onnx`)
      await expect(assertTrainable(readModel(bytes))).rejects.toThrow(
        /operator without a gradient: ai\.onnx\.ml\.\w+ .*"tributary model pack" writes linear models/,
      )
    },
  )
})

async function trainAndPublish(bytes: Uint8Array, golden: Golden, frozen: string[]) {
  const compiled = await compileTraining(readModel(bytes), { ...golden.configuration, frozen })
  const trainer = await LocalTrainer.load(compiled)
  const losses: number[] = []
  const { parameters } = await trainer.trainEpochs({
    ...buildTrainRequest(compiled, golden),
    onProgress: ({ loss }) => losses.push(loss),
  })
  await trainer.close()
  const published = await publishModel(bytes, compiled.manifest, new Uint8Array(parameters.buffer))
  return { losses, published, trainableCount: compiled.manifest.trainableCount }
}
