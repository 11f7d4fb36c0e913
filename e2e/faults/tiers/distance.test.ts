import { describe, expect, it } from 'vitest'
import { relativeDistance } from './distance.ts'

describe('relativeDistance', () => {
  it.each([
    ['zero for equal vectors', [1, -4], [1, -4], 0],
    ['relative to the largest absolute value', [1, -4], [2, -4], 0.25],
    ['based on the largest difference', [8, 1, 1], [8, 1.5, 2], 0.125],
    ['zero for empty vectors', [], [], 0],
    ['zero for all-zero vectors', [0, 0], [0, 0], 0],
    ['infinite if only the expected vector is all zeros', [0, 0], [0, 1], Infinity],
    ['NaN if any value is NaN', [1, 2], [Number.NaN, 2], Number.NaN],
  ])('is %s', (_, expected, actual, distance) => {
    expect(relativeDistance(Float32Array.from(expected), Float32Array.from(actual))).toBe(distance)
  })

  it('throws if the lengths differ', () => {
    expect(() => relativeDistance(new Float32Array(2), new Float32Array(3))).toThrow(
      '3 parameters, expected 2',
    )
  })
})
