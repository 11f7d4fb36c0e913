import { describe, expect, it } from 'vitest'
import { Pacer } from './pacer.ts'

describe('Pacer at 1000 bytes per second', () => {
  it.each([
    {
      name: 'waits after each chunk',
      sent: [
        [0, 500],
        [400, 500],
      ],
      waits: [400, 500],
    },
    {
      name: 'catches up on a delay of under 100 ms',
      sent: [
        [0, 500],
        [460, 500],
      ],
      waits: [400, 440],
    },
    {
      name: 'does not burst after a long pause',
      sent: [
        [0, 500],
        [60_000, 500],
      ],
      waits: [400, 400],
    },
    { name: 'waits longer after a larger chunk', sent: [[0, 3000]], waits: [2900] },
    {
      name: 'does not wait when the sender is below the rate',
      sent: [
        [0, 100],
        [200, 50],
      ],
      waits: [0, 0],
    },
  ])('$name', ({ sent, waits }) => {
    const pacer = new Pacer(1000)
    expect(sent.map(([nowMs = 0, bytes = 0]) => pacer.waitMs(bytes, nowMs))).toEqual(waits)
  })

  it('maintains the rate for 20 seconds, with a tolerance of one chunk plus the catch-up allowance', () => {
    const pacer = new Pacer(1000)
    let now = 0
    let total = 0
    while (now < 20_000) {
      total += pacer.chunkBytes
      now += pacer.waitMs(pacer.chunkBytes, now)
    }
    expect(total).toBeLessThanOrEqual(1000 * 20 + 100 + pacer.chunkBytes)
    expect(total).toBeGreaterThanOrEqual(1000 * 20 - pacer.chunkBytes)
  })
})
