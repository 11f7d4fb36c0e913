// A short version of `make faults T=e2e/faults/transfers`, which uses 100 MiB.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { Transfers } from './transfers.ts'

const MIB = 1024 * 1024
const SIZE = 20 * MIB
/** Data that a busy server has not read before a cut must be resent. A slow link keeps that amount small. */
const BYTES_PER_SECOND = 2_000_000

let transfers: Transfers
beforeAll(async () => {
  transfers = await Transfers.open(SIZE, BYTES_PER_SECOND)
})
afterAll(async () => transfers.close())

describe('a 20 MiB transfer over a link that is cut every 5 MiB', () => {
  it.each(['up', 'down'] as const)(
    'completes intact with at most 5 percent resent (%s)',
    async (direction) => {
      const outcome = await transfers[direction]({ cutEvery: { direction, bytes: 5 * MIB } })
      expect(outcome.intact).toBe(true)
      expect(outcome.cuts).toBeGreaterThanOrEqual(4)
      expect(outcome.crossed).toBeGreaterThan(SIZE)
      expect(outcome.crossed).toBeLessThanOrEqual(SIZE * 1.05)
    },
  )
})
