import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import { type WindowSpec, cutWindows } from './windows.ts'

const cut = (times: readonly number[], form: WindowSpec): number[] => [
  ...cutWindows(Float64Array.from(times), form),
]

describe('cutWindows', () => {
  it.each([
    {
      name: 'starts a window at every row',
      times: [0, 1, 2, 3],
      form: { rows: 2, ahead: 0 },
      want: [0, 1, 2],
    },
    { name: 'leaves room for the label', times: [0, 1, 2, 3], form: { rows: 2, ahead: 1 }, want: [0, 1] },
    {
      name: 'allows no gap inside a window or before its label',
      times: [0, 1, 2, 9, 10, 11],
      form: { rows: 1, ahead: 1, maximumGap: 2 },
      want: [0, 1, 3, 4],
    },
    {
      name: 'allows no duplicate timestamps inside a window',
      times: [0, 1, 1, 2, 3],
      form: { rows: 2, ahead: 0 },
      want: [0, 2, 3],
    },
    {
      name: 'starts at the first row after each multiple of the interval',
      times: [0, 4, 11, 15, 20, 29, 41],
      form: { rows: 1, ahead: 0, every: 10 },
      want: [0, 2, 4, 6],
    },
    {
      name: 'does not start at an unaligned first row',
      times: [4, 5, 10],
      form: { rows: 1, ahead: 0, every: 10 },
      want: [2],
    },
    { name: 'returns no windows for too few rows', times: [0, 1], form: { rows: 3, ahead: 0 }, want: [] },
  ])('$name', ({ times, form, want }) => {
    expect(cut(times, form)).toEqual(want)
  })
})

const steps = fc.array(fc.integer({ min: 0, max: 30 }), { maxLength: 80 })
const toTimes = (distances: readonly number[]): number[] => {
  let time = 1_000_000
  return distances.map((distance) => (time += distance))
}
const forms = fc.record({
  rows: fc.integer({ min: 1, max: 6 }),
  ahead: fc.integer({ min: 0, max: 4 }),
  every: fc.option(fc.integer({ min: 1, max: 90 }), { nil: undefined }),
  maximumGap: fc.option(fc.integer({ min: 1, max: 30 }), { nil: undefined }),
})

describe('cutWindows on random timestamps', () => {
  it('keeps rows strictly increasing and within the maximum gap', async () => {
    await fc.assert(
      fc.property(steps, forms, (distances, form) => {
        const times = toTimes(distances)
        for (const first of cut(times, form)) {
          const own = times.slice(first, first + form.rows + form.ahead)
          expect(own).toHaveLength(form.rows + form.ahead)
          const gaps = own.slice(1).map((time, place) => time - (own[place] ?? 0))
          expect(gaps.every((gap) => gap > 0 && gap <= (form.maximumGap ?? Infinity))).toBe(true)
        }
      }),
      { seed: 21 },
    )
  })

  it('keeps windows stable when old rows are removed and new ones appended', async () => {
    await fc.assert(
      fc.property(steps, forms, fc.nat(40), fc.nat(40), (distances, form, gone, later) => {
        const times = toTimes(distances)
        const rest = times.slice(gone, Math.max(gone, times.length - later))
        const before = new Set(cut(times, form))
        const after = cut(rest, form).map((first) => first + gone)
        expect(after.every((first) => before.has(first))).toBe(true)
        // A window that starts at the oldest remaining row may be lost, because that row has no predecessor.
        const kept = [...before].filter(
          (first) => first > gone && first + form.rows + form.ahead <= gone + rest.length,
        )
        expect(after).toEqual(expect.arrayContaining(kept))
      }),
      { seed: 21 },
    )
  })
})
