import { expect, it } from 'vitest'

import { raiseFloor } from './held-floor.ts'

it.each([
  { rows: [1, 2, 3, 4], count: 4, raised: 3 },
  { rows: [1, 2, 1, 3, 2, 1, 4], count: 7, raised: 6 },
  { rows: [1, 1, 1, 2, 2], count: 5, raised: 6 },
  { rows: [1, 9, 2, 9, 3, 9], count: 3, raised: 4 },
  { rows: [], count: 0, raised: 3 },
])('three readings of $rows need $raised samples', ({ rows, count, raised }) => {
  expect(raiseFloor(3, { count, readingRows: Uint32Array.from(rows) })).toBe(raised)
})
