import { describe, expect, it } from 'vitest'

import { Backoff } from './backoff.ts'

describe('Backoff', () => {
  const options = { initialMs: 100, maximumMs: 1000 }

  it('doubles the delay up to the maximum and starts over after a reset', () => {
    const backoff = new Backoff(() => 1, options)
    expect([1, 2, 3, 4, 5, 6].map(() => backoff.next())).toEqual([100, 200, 400, 800, 1000, 1000])
    backoff.reset()
    expect(backoff.next()).toBe(100)
  })

  it('picks each delay between 50% and 100% of its nominal value', () => {
    expect(new Backoff(() => 0, options).next()).toBe(50)
    expect(new Backoff(() => 0.5, options).next()).toBe(75)
  })

  it('limits delays to early.maximumMs until they add up to early.forMs', () => {
    const early = { maximumMs: 300, forMs: 1000 }
    const backoff = new Backoff(() => 1, { initialMs: 100, maximumMs: 10_000, early })
    const waits = Array.from({ length: 7 }, () => backoff.next())
    // The first four delays add up to 900 ms. The fifth takes the total past one second, which lifts the early cap.
    expect(waits).toEqual([100, 200, 300, 300, 300, 3200, 6400])
    backoff.reset()
    expect(Array.from({ length: 4 }, () => backoff.next())).toEqual([100, 200, 300, 300])
  })

  it('retries at least every five seconds for the first two minutes', () => {
    const backoff = new Backoff(() => 1)
    for (let waitedMs = 0; waitedMs < 120_000;) {
      const waitMs = backoff.next()
      expect(waitMs).toBeLessThanOrEqual(5_000)
      waitedMs += waitMs
    }
    expect(backoff.next()).toBe(30_000)
  })

  it('never exceeds the maximum after many failures', () => {
    const backoff = new Backoff(() => 0.999, options)
    for (let i = 0; i < 2000; i++) expect(backoff.next()).toBeLessThanOrEqual(1000)
  })
})
