import { expect, it } from 'vitest'

import type { LabeledSource } from '#datasets/sample-set.ts'
import type { TrainingManifest } from '#training/index.ts'
import { toSource } from '#training/runtime/sample-source.ts'

import { hasSamples, hasSparseOutput, hasTrainingSamples } from './count-samples.ts'

const toManifest = (label: object, others: object = {}) =>
  ({
    input: { shape: [1, 1] },
    label: { shape: [1], type: 'int32', ...label },
    loss: { type: 'SoftmaxCrossEntropy' },
    ...others,
  }) as TrainingManifest
const PLAIN = toManifest({})
const IGNORING = toManifest({ ignores: true })
const WITHOUT_CLASS_0 = toManifest({}, { classWeights: [0, 1] })

const BALANCED = toManifest({}, { classWeights: [9, 1] })

const toSamples = (labels: number[], others: Partial<LabeledSource> = {}): LabeledSource => ({
  ...toSource({ x: new Float32Array(labels.length), y: Int32Array.from(labels), count: labels.length }),
  ...others,
})

it.each([
  ['one row of a heavy class', toSamples([0, 1, 1, 1]), BALANCED, { evaluates: true, trains: false }],
  ['three samples', toSamples([0, 1, 1]), PLAIN, { evaluates: true, trains: true }],
  ['two samples', toSamples([0, 1]), PLAIN, { evaluates: false, trains: false }],
  ['three labels that count', toSamples([-1, 0, 1, 1]), IGNORING, { evaluates: true, trains: true }],
  ['two labels that count', toSamples([-1, -1, 1, 1]), IGNORING, { evaluates: false, trains: false }],
  [
    'three masks that count',
    toSamples([-1, 0, 1, 1], { labels: undefined }),
    IGNORING,
    { evaluates: true, trains: true },
  ],
  [
    'two masks that count',
    toSamples([-1, -1, 1, 1], { labels: undefined }),
    IGNORING,
    { evaluates: false, trains: false },
  ],
  [
    'two held readings',
    toSamples([0, 0, 1, 1], { readingRows: Uint32Array.of(0, 0, 2, 2) }),
    PLAIN,
    { evaluates: false, trains: false },
  ],
  ['a class without weight', toSamples([0, 0, 1, 1]), WITHOUT_CLASS_0, { evaluates: true, trains: false }],
  [
    'similar weights',
    toSamples([0, 0, 1, 1], { weights: Float32Array.of(1, 2, 1, 2) }),
    PLAIN,
    { evaluates: true, trains: true },
  ],
  [
    'one heavy row',
    toSamples([0, 0, 1, 1], { weights: Float32Array.of(1, 99, 1, 1) }),
    PLAIN,
    { evaluates: true, trains: false },
  ],
])('a minimum of 3 and %s', async (_, samples, manifest, expected) => {
  expect({
    evaluates: await hasSamples(3, samples, manifest),
    trains: await hasTrainingSamples(3, samples, manifest),
  }).toEqual(expected)
})

it.each([
  ['no label', [NaN, NaN, NaN], false],
  ['one label', [NaN, 7731.5, NaN], true],
  ['three labels', [1, 2, 3], false],
])('with a minimum of 3, a second output with %s is too sparse or not', async (_, second, isSparse) => {
  const manifest = toManifest({ type: 'float32', shape: [1, 2], ignores: true })
  const y = Float32Array.from(second.flatMap((value) => [1, value]))
  const samples = toSource({ x: new Float32Array(3), y, count: 3 })
  expect(hasSparseOutput(3, samples, manifest)).toBe(isSparse)
  expect(await hasTrainingSamples(3, samples, manifest)).toBe(!isSparse)
})
