import { describe, expect, it } from 'vitest'

import { compile, getCase, toRequest, toSamples } from '#training/compiler/labels/testing/cases.ts'
import { LocalTrainer } from '#training/index.ts'
import type { Scoring } from '#training/manifest.ts'
import { filled, modelBytes, node, x } from '#training/testdata/models.ts'

import { describeTarget, evaluateWithStatistics } from './evaluate.ts'
import { summarizeEvaluations } from './summarize.ts'

const softmax = (...shape: number[]): Scoring => ({
  loss: { type: 'SoftmaxCrossEntropy' },
  label: { shape, type: 'int32', classes: 5 },
})
const floats = (type: 'BinaryCrossEntropy' | 'MeanSquaredError', ...shape: number[]): Scoring => ({
  loss: { type },
  label: { shape, type: 'float32' },
})

describe('describeTarget', () => {
  it.each<[string, Scoring | undefined, boolean, [string, number, boolean]]>([
    ['no labels', undefined, false, ['None', 0, false]],
    ['a softmax', softmax(8), false, ['Classes', 5, false]],
    ['a softmax per pixel', softmax(8, 4, 4), false, ['Classes', 5, true]],
    ['a forecast of classes', softmax(8, 4), true, ['Classes', 5, false]],
    ['one sigmoid', floats('BinaryCrossEntropy', 8, 1), false, ['Classes', 2, false]],
    ['several sigmoids', floats('BinaryCrossEntropy', 8, 3), false, ['Labels', 3, false]],
    ['a sigmoid per pixel', floats('BinaryCrossEntropy', 8, 1, 4, 4), false, ['Classes', 2, true]],
    ['a sigmoid per forecast step', floats('BinaryCrossEntropy', 8, 3), true, ['Classes', 2, false]],
    ['a regression', floats('MeanSquaredError', 8, 2, 3), false, ['Numbers', 6, false]],
  ])('describes %s', (_name, scoring, isForecast, expected) => {
    const { kind, size, isMask } = describeTarget(scoring, { isForecast })
    expect([kind, size, isMask]).toEqual(expected)
  })
})

describe('evaluateWithStatistics', () => {
  it.each([
    [1, ''],
    [4, 'TooFewSamples'],
  ])('counts a reading that is held for %i samples once', async (copies, withheld) => {
    const values = new Float32Array(8).map((_, sample) => Math.floor(sample / copies))
    const compiled = await compile(
      modelBytes({
        inputs: [x('batch', 1)],
        nodes: [node('MatMul', ['x', 'w'], 'y')],
        initializers: { w: filled(1, 1, 1) },
      }),
      { loss: { type: 'MeanSquaredError' } },
    )
    const trainer = await LocalTrainer.load(compiled)
    const samples = { x: values, y: values, count: 8, readingRows: Uint32Array.from(values) }
    const { statistics } = await evaluateWithStatistics(trainer, toRequest(compiled, samples), {
      minimumSamples: 3,
    }).finally(() => trainer.close())
    expect(statistics?.withheld).toBe(withheld)
  })

  it('blames neither the hub nor the number of samples if a model has only a loss', async () => {
    const each = getCase('k-means')
    const compiled = await compile(each.model, each.settings)
    const settings = { metrics: ['accuracy'], minimumSamples: 20 }
    const trainer = await LocalTrainer.load(compiled)
    const request = toRequest(compiled, toSamples(each, compiled.manifest))
    const evaluation = await evaluateWithStatistics(trainer, request, settings).finally(() => trainer.close())
    expect(summarizeEvaluations([{ participant: 'a', ...evaluation }], settings).details.notes).toEqual([
      'accuracy: does not apply to a model that has no prediction that is compared with labels',
    ])
  })
})
