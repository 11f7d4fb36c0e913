import { expect, it } from 'vitest'
import { DATA_KEY, readMetadata } from '../onnx/proto/metadata.ts'
import { MLP, modelBytes } from '../testdata/models.ts'
import { descriptionIn } from './data-description.ts'
import { applyDataSettings } from './data.ts'
import { describeClassWeights, withClassWeights } from './stored-weights.ts'

const TRAINED = [0.5, 16]

const BASE = { classWeights: [0.5, 4], trainingWeights: TRAINED }

it.each([
  { base: {}, measured: [0.61234, 12.345], weights: [0.612, 12.3] },
  { base: {}, measured: [], weights: TRAINED, rough: true },
  { base: BASE, measured: [2, 3], weights: [2, 3] },
  { base: BASE, measured: [0, 0], weights: [0.5, 4] },
  { base: BASE, measured: [], continues: true, weights: [0.5, 8], rough: true },
  { base: { ...BASE, roughWeights: true }, measured: [], weights: TRAINED, rough: true },
  { base: { ...BASE, trainingWeights: [0.9, 5] }, measured: [], weights: TRAINED, rough: true },
  { base: BASE, measured: undefined, weights: undefined },
])('stores $weights for $measured after $base', ({ base, measured, continues = false, weights, rough }) => {
  const { classWeights, roughWeights } = describeClassWeights(base, { trained: TRAINED, measured, continues })
  expect([classWeights, roughWeights]).toEqual([weights, rough])
})

it.each([true, undefined])(
  'keeps imported weights, and removes them in a campaign without any (nested: %s)',
  (nestsWeights) => {
    const data = JSON.stringify({ classes: ['ok', 'fail'] })
    const plain = applyDataSettings(modelBytes(MLP), data)
    const unstored = { trained: TRAINED, measured: undefined, continues: true, nestsWeights }
    expect(withClassWeights(plain, unstored)).toBe(plain)
    const weighted = withClassWeights(plain, { ...unstored, measured: BASE.classWeights })
    const imported = applyDataSettings(weighted, data)
    expect(descriptionIn(imported)).toMatchObject(BASE)
    expect(JSON.parse(readMetadata(imported, DATA_KEY) ?? '')).toEqual({
      classes: ['ok', 'fail'],
      ...(nestsWeights ? { correction: BASE } : BASE),
    })
    expect(withClassWeights(weighted, unstored)).toEqual(plain)
  },
)
