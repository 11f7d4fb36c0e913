// Transfers 20 MiB over a faulty link. `make faults T=e2e/faults/transfers` transfers 100 MiB.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { Transfers } from './transfers.ts'

const MIB = 1024 * 1024
const SIZE = 20 * MIB
/**
 * When the link is cut, any data that the server has not read must be resent. A slow link keeps that amount small, even
 * if the server is busy.
 */
const BYTES_PER_SECOND = 2_000_000

let transfers: Transfers
beforeAll(async () => {
  transfers = await Transfers.open(SIZE, BYTES_PER_SECOND)
})
afterAll(async () => transfers.close())

describe('a 20 MiB transfer over a link that is cut every 5 MiB', () => {
  it.each(['up', 'down'] as const)(
    'arrives intact and resends at most 5 percent of the data (%s)',
    async (direction) => {
      const outcome = await transfers[direction]({ cutEvery: { direction, bytes: 5 * MIB } })
      expect(outcome.intact).toBe(true)
      expect(outcome.cuts).toBeGreaterThanOrEqual(4)
      expect(outcome.crossed).toBeGreaterThan(SIZE)
      expect(outcome.crossed).toBeLessThanOrEqual(SIZE * 1.05)
    },
  )
})
