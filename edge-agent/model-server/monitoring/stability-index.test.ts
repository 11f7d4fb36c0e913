import { describe, expect, it } from 'vitest'

import { countPerBin, computeBins, stabilityIndex } from './stability-index.ts'

const TENS = new Array<number>(10).fill(100)

it.each([
  { before: TENS, now: [190, ...new Array<number>(9).fill(90)], want: 0.066654 },
  { before: TENS, now: [0, ...new Array<number>(8).fill(100), 200], want: 0.596414 },
  { before: [500, 500], now: [700, 300], want: 0.1691 },
  { before: [20, 10], now: [20, 10], want: 0 },
])('computes the index (current: $now, baseline: $before, expected: $want)', ({ before, now, want }) => {
  expect(stabilityIndex(before, now)).toBeCloseTo(want, 6)
})

describe('computeBins', () => {
  it('splits numbers into deciles', () => {
    const numbers = Array.from({ length: 1000 }, (_, index) => (index * 7) % 1000)
    const groups = computeBins(numbers, true)
    expect(groups).toEqual([99, 199, 299, 399, 499, 599, 699, 799, 899])
    expect(countPerBin(groups, numbers, true)).toEqual(TENS)
    expect(countPerBin(groups, [-5, 99, 99.5, 1e9], true)).toEqual([2, 1, 0, 0, 0, 0, 0, 0, 0, 1])
  })

  it('gives the 15 most frequent classes their own bins and pools the rest', () => {
    const classes = Array.from({ length: 20 }, (_, index) => new Array<string>(index + 1).fill(`${index}`))
    const groups = computeBins(classes.flat(), false)
    expect(groups).toEqual(Array.from({ length: 15 }, (_, index) => `${19 - index}`))
    expect(countPerBin(groups, ['19', '0', 'new', '19'], false).join('')).toBe(`2${'0'.repeat(14)}2`)
  })
})
