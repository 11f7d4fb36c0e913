import { expect, it } from 'vitest'
import { Random } from '#training/random.ts'
import { findLabelCodes } from './error-codes.ts'

it.each<[string, Record<number, number>, number, number[]]>([
  ['a repeated code', { 3: -127, 40: -127 }, 1, [3, 40]],
  ['one huge code', { 3: -9999 }, 1, [3]],
  ['one value in a long tail', { 3: 250 }, 1, []],
  ['a tail with a cap', { 1: 200, 2: 250, 3: 300, 4: 500, 5: 500 }, 1, []],
  ['one peak that two steps of a forecast share', { 3: 250, 4: 250 }, 2, []],
  ['a code in a forecast', { 3: 255, 4: 255, 21: 255, 22: 255 }, 2, [1, 2, 10, 11]],
  ['missing labels', { 3: NaN, 40: NaN }, 1, []],
])('judges %s', (_name, extremes, steps, samples) => {
  const labels = Float32Array.from({ length: 100 }, (_, at) => extremes[at] ?? at % 10)
  expect([...findLabelCodes({ labels, rows: 100 / steps })].sort((a, b) => a - b)).toEqual(samples)
})

it.each<[string, (at: number) => number, number, number]>([
  ['skips a row of nines beyond a gap', (at) => at, 999, 10],
  ['skips its negative', (at) => at / 4, -99.9, 10],
  ['skips it among ratings', (at) => 1 + (at % 5), 99, 10],
  ['keeps it at the end of a tail', (at) => 2 * at, 999, 0],
  ['keeps it as the cap of rare amounts', (at) => (at % 10 === 0 ? 100 * at : 0), 99_999, 0],
  ['keeps it among prices', (at) => 9 + 10 * (at % 3), 99, 0],
  ['keeps another value beyond the gap', (at) => at, 900, 0],
  ['keeps the zero of a machine that is off', (at) => 230 + (at % 7) / 10, 0, 0],
])('%s', (_name, usual, value, skipped) => {
  const labels = Float32Array.from({ length: 300 }, (_, at) => (at % 30 === 7 ? value : usual(at)))
  expect(findLabelCodes({ labels, rows: 300 }).size).toBe(skipped)
})

it('keeps an output of another scale that few samples have', () => {
  const labels = Float32Array.from({ length: 200 }, (_, at) =>
    at % 2 === 0 ? at % 14 : at < 20 ? 5000 : NaN,
  )
  expect(findLabelCodes({ labels, rows: 100 }).size).toBe(0)
})

it('keeps the rare amounts among zeros', () => {
  const labels = Float32Array.from({ length: 100 }, (_, at) => (at % 10 === 0 ? 5000 : 0))
  expect(findLabelCodes({ labels, rows: 100 }).size).toBe(0)
})

it('keeps nearly all of 25,000 labels of a long tail', () => {
  let skipped = 0
  for (let seed = 0; seed < 50; seed++) {
    const order = new Random(seed, 1).permute(100_000).subarray(0, 500)
    // A Pareto distribution, whose variance is infinite.
    const labels = Float32Array.from(order, (rank) => ((rank + 1) / 100_000) ** (-1 / 2))
    skipped += findLabelCodes({ labels, rows: 500 }).size
  }
  expect(skipped).toBeLessThanOrEqual(1)
})
