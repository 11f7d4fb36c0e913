import * as fc from 'fast-check'
import { expect, it } from 'vitest'

import { areWindows, splitAtTime } from './time-split.ts'

it('drops samples that span the border', () => {
  const spans = Float64Array.of(0, 3, 1, 4, 2, 5, 3, 6, 4, 7, 5, 8)
  const { border, training, heldOut } = splitAtTime(spans, 2)
  expect({ border, training: [...training], heldOut: [...heldOut] }).toEqual({
    border: 4,
    training: [0],
    heldOut: [4, 5],
  })
})

it('holds out all samples with the same start time', () => {
  const { training, heldOut } = splitAtTime(Float64Array.of(1, 1, 2, 2, 2, 2), 1)
  expect([[...training], [...heldOut]]).toEqual([[0], [1, 2]])
})

it('does not move the border back', () => {
  const { border, heldOut } = splitAtTime(Float64Array.of(1, 1, 2, 2, 3, 3), 2, 3)
  expect([border, [...heldOut]]).toEqual([3, [2]])
})

it('can hold out no samples or all samples', () => {
  const spans = Float64Array.of(1, 1, 2, 2)
  expect(splitAtTime(spans, 0).training).toHaveLength(2)
  expect(splitAtTime(spans, 2).heldOut).toHaveLength(2)
})

it('never lets training and held-out samples overlap in time', async () => {
  const span = fc.tuple(fc.nat(50), fc.nat(9)).map(([begin, length]) => [begin, begin + length])
  await fc.assert(
    fc.property(fc.array(span, { minLength: 1 }), fc.nat(20), (all, newest) => {
      const spans = Float64Array.from(all.flat())
      const { border, training, heldOut } = splitAtTime(spans, Math.min(newest, all.length))
      expect([...training].every((sample) => (all[sample]?.[1] ?? NaN) < border)).toBe(true)
      expect([...heldOut].every((sample) => (all[sample]?.[0] ?? NaN) >= border)).toBe(true)
      expect(heldOut.length).toBeGreaterThanOrEqual(Math.min(newest, all.length))
    }),
    { seed: 21 },
  )
})

it('distinguishes windows from single rows', () => {
  expect([areWindows(Float64Array.of(1, 1, 2, 2)), areWindows(Float64Array.of(1, 1, 2, 3))]).toEqual([
    false,
    true,
  ])
})
