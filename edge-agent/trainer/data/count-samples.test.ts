import { expect, it } from 'vitest'

import type { LabeledSource } from '#data-readers/sample-set.ts'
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
const WEIGHTLESS = toManifest({}, { classWeights: [0, 0] })

const YES_NO = toManifest({ type: 'float32' }, { loss: { type: 'BinaryCrossEntropy' } })

const toSamples = (labels: number[], others: Partial<LabeledSource> = {}): LabeledSource => ({
  ...toSource({ x: new Float32Array(labels.length), y: Int32Array.from(labels), count: labels.length }),
  ...others,
})

const BOTH = { evaluates: true, trains: true }
const NEITHER = { evaluates: false, trains: false }
const ONLY_EVALUATION = { evaluates: true, trains: false }
const SIX = [0, 0, 0, 1, 1, 1]

it.each([
  ['three samples', toSamples([1, 1, 1]), PLAIN, BOTH],
  ['two samples', toSamples([1, 1]), PLAIN, NEITHER],
  ['three labels that count', toSamples([-1, 1, 1, 1]), IGNORING, BOTH],
  ['two labels that count', toSamples([-1, -1, 1, 1]), IGNORING, NEITHER],
  ['three masks that count', toSamples([-1, 0, 1, 1], { labels: undefined }), IGNORING, BOTH],
  ['two masks that count', toSamples([-1, -1, 1, 1], { labels: undefined }), IGNORING, NEITHER],
  ['two held readings', toSamples(SIX, { readingRows: Uint32Array.from(SIX) }), PLAIN, NEITHER],
  ['a class of one row', toSamples([0, 1, 1, 1]), PLAIN, ONLY_EVALUATION],
  ['one row with a yes', toSamples([0, 0, 0, 1]), YES_NO, ONLY_EVALUATION],
  ['three rows with a yes', toSamples(SIX), YES_NO, BOTH],
  ['classes without weight', toSamples(SIX), WEIGHTLESS, ONLY_EVALUATION],
  ['similar weights', toSamples(SIX, { weights: Float32Array.of(1, 2, 1, 2, 1, 2) }), PLAIN, BOTH],
  ['one heavy row', toSamples(SIX, { weights: Float32Array.of(1, 99, 1, 1, 1, 1) }), PLAIN, ONLY_EVALUATION],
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
