import { describe, expect, it } from 'vitest'
import { nearestGroups, squaredDistances } from './neighbors.ts'

/** Inner products of points on a line. */
const gramMatrix = (points: readonly number[]): Float64Array =>
  Float64Array.from(points.flatMap((a) => points.map((b) => a * b)))

describe('squaredDistances', () => {
  it('derives distances from inner products', () => {
    expect([...squaredDistances(gramMatrix([0, 1, 3]), 3)]).toEqual([0, 1, 9, 1, 0, 4, 9, 4, 0])
  })

  it('clamps a distance to 0 if rounding makes it negative', () => {
    expect([...squaredDistances(Float64Array.of(1, 1.1, 1.1, 1), 2)]).toEqual([0, 0, 0, 0])
  })
})

describe('nearestGroups', () => {
  const groups = (points: readonly number[], count: number): number[][] =>
    nearestGroups(squaredDistances(gramMatrix(points), points.length), points.length, count).map((one) => [
      ...one,
    ])

  it.each([
    {
      name: 'returns only the update itself for zero neighbors',
      points: [0, 1, 3],
      count: 0,
      want: [[0], [1], [2]],
    },
    {
      name: 'includes the nearest neighbor',
      points: [0, 1, 3],
      count: 1,
      want: [
        [0, 1],
        [0, 1],
        [1, 2],
      ],
    },
    {
      name: 'breaks ties in favor of the earlier update',
      points: [2, 0, 4],
      count: 1,
      want: [
        [0, 1],
        [0, 1],
        [0, 2],
      ],
    },
    {
      name: 'includes all updates for n − 1 neighbors',
      points: [0, 1, 3],
      count: 2,
      want: [
        [0, 1, 2],
        [0, 1, 2],
        [0, 1, 2],
      ],
    },
    {
      name: 'includes the update itself even when others are identical',
      points: [5, 5, 5, 0],
      count: 1,
      want: [
        [0, 1],
        [0, 1],
        [0, 2],
        [0, 3],
      ],
    },
  ])('$name', ({ points, count, want }) => {
    expect(groups(points, count)).toEqual(want)
  })
})
