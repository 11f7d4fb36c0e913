import { readFileSync } from 'node:fs'

import { describe, expect, it } from 'vitest'

import { computeClassWeights } from './class-weights.ts'
import { compileTraining } from './compile.ts'
import type { TrainingConfigurationInput } from '../configuration.ts'
import { readModel } from '../onnx/read.ts'
import type { Samples } from '../runtime/samples.ts'
import { LocalTrainer } from '../runtime/local-trainer.ts'

const MODEL = readModel(readFileSync(new URL('../testdata/mlp.onnx', import.meta.url)))
const settings = (changes: Partial<TrainingConfigurationInput>): TrainingConfigurationInput => ({
  loss: { type: 'SoftmaxCrossEntropy' },
  optimizer: { type: 'SGD' },
  batchSize: 8,
  ...changes,
})

async function train(samples: Samples, changes: Partial<TrainingConfigurationInput>): Promise<number[]> {
  const compiled = await compileTraining(MODEL, settings(changes))
  const trainer = await LocalTrainer.load(compiled)
  const parameters = new Float32Array(compiled.initialParameters.slice().buffer)
  const result = await trainer.trainEpochs({ parameters, samples, epochs: 3, learningRate: 0.1, seed: 1 })
  await trainer.close()
  return [...result.parameters]
}

describe('class weights', () => {
  it("computes balanced weights like scikit-learn's", () => {
    expect(computeClassWeights('Balanced', [6, 3, 1, 0])).toEqual([10 / 24, 10 / 12, 10 / 4, 1])
  })

  it('weights a nine times rarer class three times as much with SquareRoot, and keeps the total weight', () => {
    const weights = computeClassWeights('SquareRoot', [9, 1, 0])
    expect(weights.map((weight) => Number(weight.toFixed(6)))).toEqual([0.833333, 2.5, 1])
  })

  it('treats a class weight of 2 as if each sample of that class appeared twice', async () => {
    const { manifest } = await compileTraining(MODEL, settings({}))
    const width = manifest.input.shape[1] ?? 0
    const classes = manifest.label.classes ?? 0
    const row = (sample: number) => Array.from({ length: width }, (_, index) => Math.sin(sample * 7 + index))
    const toSamples = (rows: readonly number[]): Samples => ({
      x: Float32Array.from(rows.flatMap(row)),
      y: Int32Array.from(rows, (sample) => sample % 2),
      count: rows.length,
    })
    const classWeights = Array.from({ length: classes }, (_, index) => (index === 1 ? 2 : 1))
    const weighted = await train(toSamples([0, 1, 2, 3]), { classWeights, threads: 2 })
    const repeated = await train(toSamples([0, 1, 1, 2, 3, 3]), {})
    expect(weighted.length).toBe(repeated.length)
    for (const [index, value] of weighted.entries()) expect(value).toBeCloseTo(repeated[index] ?? NaN, 5)
    expect(weighted).not.toEqual(await train(toSamples([0, 1, 2, 3]), {}))
  })

  it.each([
    { changes: { classWeights: 'Balanced' as const }, says: 'needs the number of samples' },
    { changes: { classWeights: [1, 2, 3, 4, 5, 6, 7] }, says: 'there are 7 classWeights' },
    {
      changes: { classWeights: [1, 2], loss: { type: 'MeanSquaredError' as const } },
      says: 'need one class per sample',
    },
  ])('rejects invalid class weights with "$says"', async ({ changes, says }) => {
    await expect(compileTraining(MODEL, settings(changes))).rejects.toThrow(says)
  })
})
