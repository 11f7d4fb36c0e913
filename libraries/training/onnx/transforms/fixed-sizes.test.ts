import { describe, expect, it } from 'vitest'

import { withFixedSizes } from './fixed-sizes.ts'
import { readModel } from '../read.ts'
import { findProblems } from '../../compiler/frontend/prepare.ts'
import { modelBytes, type ModelParts, node, weight, x } from '../../testdata/models.ts'

const PARTS: ModelParts = {
  inputs: [
    x('batch', 'sequence', 3),
    { ...x('batch', 'sequence'), name: 'mask' },
    { ...x('batch', -1), name: 'z' },
  ],
  nodes: [node('MatMul', ['x', 'w'], 'y')],
  initializers: { w: weight(3, 2) },
}
const shapesWith = (...sizes: string[]) =>
  readModel(withFixedSizes(modelBytes(PARTS), sizes)).inputs.map(({ shape }) => shape)

describe('withFixedSizes', () => {
  it('pins every occurrence of a dimension, selected by name or by position', () => {
    const all = [
      ['batch', 16, 3],
      ['batch', 16],
      ['batch', 4],
    ]
    expect(shapesWith('sequence=16', 'z:1=4')).toEqual(all)
    expect(shapesWith('x:1=16', 'z:1=4')).toEqual(all)
  })

  it('makes the model trainable when given the --size flags that the errors suggest', () => {
    const problems = findProblems(readModel(modelBytes(PARTS)))
    const flags = problems.map((problem) => /--size (\S+)"/.exec(problem)?.[1] ?? '')
    expect(flags).toEqual(['sequence=128', 'sequence=128', 'z:1=128'])
    expect(findProblems(readModel(withFixedSizes(modelBytes(PARTS), flags.slice(1))))).toEqual([])
  })

  it.each([
    {
      size: 'sequence',
      want: /--size is "sequence", expected a dimension and its size, such as sequence=128/,
    },
    { size: 'sequence=0', want: /expected a dimension and its size/ },
    {
      size: 'length=3',
      want: /no dynamic dimension "length"; the model has "batch", "sequence", "z:1"/,
    },
  ])('rejects --size $size', ({ size, want }) => {
    expect(() => shapesWith(size)).toThrow(want)
  })
})
