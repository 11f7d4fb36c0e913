// Generates columns with and without outliers, and plays an observer who looks for the outliers' value.
import * as fc from 'fast-check'
import { Random } from '#training/random.ts'

type Draw = (random: Random, row: number) => number

const uniform = (random: Random): number => (random.below(2 ** 24) + 0.5) / 2 ** 24
const normal = (random: Random): number =>
  Math.sqrt(-2 * Math.log(uniform(random))) * Math.cos(2 * Math.PI * uniform(random))

/** The flag and the counts have ten rows that differ from the median. With fewer, a column is never exact. */
export const ORDINARY: Readonly<Record<string, Draw>> = {
  normal: (random) => 50 + 3 * normal(random),
  uniform: (random) => 10 * uniform(random),
  'log-normal': (random) => Math.exp(normal(random) / 2),
  exponential: (random) => -Math.log(uniform(random)),
  'a flag': (_, row) => row % 2,
  'small integers': (random) => random.below(8),
  'rare counts': (random, row) => (row < 20 && row % 2 === 1 ? 1 + random.below(3) : 0),
  'a trend': (random, row) => row / 20 + uniform(random),
}

export function drawColumn(kind: string, rows: number, seed: number): Float32Array {
  const random = new Random(seed)
  return new Float32Array(rows).map((_, row) => ORDINARY[kind]?.(random, row) ?? NaN)
}

export const SEEDS = fc.noBias(fc.nat())

export const OUTLIERS = fc.record({
  kind: fc.constantFrom(...Object.keys(ORDINARY)),
  rows: fc.constantFrom(20, 21, 50, 200),
  count: fc.integer({ min: 1, max: 9 }),
  signs: fc.constantFrom([1], [-1], [1, -1], [1, 1, -1]),
  distance: fc.noBias(fc.integer({ min: 2000, max: 200_000 })),
  /** How much the outliers differ from each other, as a share of their distance. */
  variation: fc.constantFrom(0, 0.001, 0.05),
  seed: SEEDS,
})
type Outliers = typeof OUTLIERS extends fc.Arbitrary<infer Value> ? Value : never

export function drawWithOutliers({ kind, rows, count, signs, distance, variation, seed }: Outliers): {
  values: Float32Array
  outliers: number[]
} {
  const values = drawColumn(kind, rows, seed)
  const random = new Random(seed, 1)
  const order = Uint32Array.from(values.keys())
  random.shuffle(order)
  const outliers = Array.from(order.subarray(0, count), (row, index) => {
    values[row] = (signs[index % signs.length] ?? 1) * distance * (1 + variation * uniform(random))
    return values[row]
  })
  return { values, outliers }
}

/** Tries all numbers of equal outliers above and below the rest, and returns whether a guess is right to 0.1 %. */
export function recovers(outliers: readonly number[], rows: number, mean: number, variance: number): boolean {
  const guesses: number[] = []
  for (let count = 1; count <= 9; count++)
    for (let surplus = -count; surplus <= count; surplus += 2) {
      const distance = Math.sqrt((rows * variance) / (count - surplus ** 2 / rows))
      const center = mean - (distance * surplus) / rows
      guesses.push(center + distance, center - distance)
    }
  return guesses.some((guess) => outliers.some((value) => Math.abs(guess / value - 1) < 0.001))
}
