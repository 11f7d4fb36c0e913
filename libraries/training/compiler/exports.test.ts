/* Trains models that were exported as the docs recommend, and compares them with PyTorch (testdata/make_exports.py). */
import { readFileSync } from 'node:fs'

import { describe, expect, it } from 'vitest'
import { z } from 'zod'

import { compileTraining } from './compile.ts'
import { readModel } from '../onnx/read.ts'
import { withDetachedLoss } from '../onnx/transforms/detached-loss.ts'
import { LocalTrainer } from '../runtime/local-trainer.ts'

const numbers = z.array(z.number())
const Case = z.object({
  name: z.string(),
  hasOwnLoss: z.boolean(),
  rows: z.number(),
  learningRate: z.number(),
  x: numbers,
  y: numbers,
  losses: numbers,
})

const read = (file: string): Buffer => readFileSync(new URL(`../testdata/${file}`, import.meta.url))

const cases = read('exports.jsonl')
  .toString()
  .trim()
  .split('\n')
  .map((line) => Case.parse(JSON.parse(line)))

describe('exports with dynamo=True, optimize=False', () => {
  it.each(cases)(
    'trains $name like PyTorch',
    async ({ name, hasOwnLoss, rows, learningRate, x, y, losses }) => {
      const compiled = await compileTraining(readModel(withDetachedLoss(read(`exports/${name}.onnx`))), {
        loss: { type: hasOwnLoss ? 'Model' : 'SoftmaxCrossEntropy' },
        optimizer: { type: 'SGD' },
        // The batch includes padding.
        batchSize: rows + 2,
      })
      const labels = compiled.manifest.label.type === 'int32' ? Int32Array.from(y) : Float32Array.from(y)
      const trainer = await LocalTrainer.load(compiled)
      const { epochLosses } = await trainer.trainEpochs({
        parameters: new Float32Array(compiled.initialParameters.buffer),
        samples: { x: Float32Array.from(x), y: labels, count: rows },
        epochs: losses.length,
        learningRate,
        seed: 1,
      })
      await trainer.close()
      expect(epochLosses.map((loss, step) => loss / (losses[step] ?? NaN))).toEqual(
        losses.map((): unknown => expect.closeTo(1, 5)),
      )
      expect(compiled.warnings).toEqual([])
      // Dropout and the variational autoencoder draw random numbers.
      expect(compiled.manifest.uniforms.length > 0).toBe(['cnn', 'variational'].includes(name))
    },
  )
})
