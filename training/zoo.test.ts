/*
 * Common model families, from the files that their exporters wrote (zoo/make_*.py). The same parameters learn as in the
 * framework, each step has the framework's loss, and the published model predicts what the framework's trained model
 * predicts.
 */
import { describe, expect, it } from 'vitest'

import { compileTraining } from './compiler/compile.ts'
import { assertTrainable } from './compiler/examination.ts'
import { readModel } from './model/model.ts'
import { publishModel } from './model/publish.ts'
import { LocalTrainer } from './runtime/session.ts'
import { type Golden, predictions, requestFor, worst, ZOO, zooFile } from './testing/zoo.ts'

describe('a model as its exporter wrote it', () => {
  it.each(ZOO)('$file trains as in its framework', async ({ file, frozen, golden }) => {
    const bytes = zooFile(file)
    const { losses, published, trainableCount } = await trained(bytes, golden, frozen)
    await assertTrainable(readModel(bytes))
    const outputs = await predictions(published, golden)

    expect(trainableCount).toBe(golden.learning)
    // Frameworks computed in float64; float32 rounds each loss, of about 1, by 6e-8. Only logits of about 8 are further apart.
    expect(losses.length).toBe(golden.losses.length)
    expect(worst(losses, golden.losses)).toBeLessThan(5e-7)
    expect(worst(outputs, golden.outputs)).toBeLessThan(2e-5)
  })
})

describe("scikit-learn's linear models", () => {
  it.each(['linear', 'logistic', 'pipeline'])(
    '%s is refused: it is of operators for inference only',
    async (name) => {
      const bytes = zooFile(`sklearn/${name}.onnx`)
      await expect(assertTrainable(readModel(bytes))).rejects.toThrow(
        /operator without a gradient: ai\.onnx\.ml\.\w+ .*"tributary model pack" writes linear models/,
      )
    },
  )
})

async function trained(bytes: Uint8Array, golden: Golden, frozen: string[]) {
  const compiled = await compileTraining(readModel(bytes), { ...golden.configuration, frozen })
  const trainer = await LocalTrainer.load(compiled)
  const losses: number[] = []
  const { parameters } = await trainer.trainEpochs({
    ...requestFor(compiled, golden),
    onProgress: ({ loss }) => losses.push(loss),
  })
  await trainer.close()
  const published = await publishModel(bytes, compiled.manifest, new Uint8Array(parameters.buffer))
  return { losses, published, trainableCount: compiled.manifest.trainableCount }
}
