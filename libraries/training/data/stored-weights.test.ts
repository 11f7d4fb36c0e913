import { expect, it } from 'vitest'
import { MLP, modelBytes } from '../testdata/models.ts'
import { descriptionIn } from './data-description.ts'
import { applyDataSettings } from './data.ts'
import { describeClassWeights, withClassWeights } from './stored-weights.ts'

const TRAINED = [0.5, 16]

it.each([
  { base: {}, measured: [0.61234, 12.345], stored: { classWeights: [0.612, 12.3] } },
  { base: {}, measured: [], stored: { classWeights: TRAINED, roughWeights: true } },
  { base: { classWeights: [1, 9] }, measured: [0, 0], stored: { classWeights: [1, 9] } },
  { base: { classWeights: [1, 9] }, measured: [2, 3], stored: { classWeights: [2, 3] } },
  { base: { classWeights: [1, 9] }, measured: undefined, stored: {} },
  {
    base: { classWeights: [1, 9], roughWeights: true },
    measured: [],
    stored: { classWeights: TRAINED, roughWeights: true },
  },
])('stores $stored for $measured after $base', ({ base, measured, stored }) => {
  expect(describeClassWeights(base, TRAINED, measured)).toEqual(stored)
})

it('keeps the weights of an imported version, and removes them in a campaign without any', () => {
  const data = JSON.stringify({ classes: ['ok', 'fail'] })
  const plain = applyDataSettings(modelBytes(MLP), data)
  expect(withClassWeights(plain, TRAINED, undefined)).toBe(plain)
  const weighted = withClassWeights(plain, TRAINED, [1, 9])
  expect(descriptionIn(applyDataSettings(weighted, data))?.classWeights).toEqual([1, 9])
  expect(withClassWeights(weighted, undefined, undefined)).toEqual(plain)
})
