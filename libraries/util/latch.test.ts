import { describe, expect, it } from 'vitest'

import { Latch } from './latch.ts'

const neverAborted = new AbortController().signal

/** Whether the promise has resolved by the next turn of the event loop. */
async function isResolved(passing: Promise<unknown>): Promise<boolean> {
  const later = new Promise<boolean>((resolve) => setImmediate(resolve, false))
  return await Promise.race([passing.then(() => true), later])
}

describe('Latch', () => {
  it('starts closed and releases all waiters when opened', async () => {
    const latch = new Latch()
    const waiting = [latch.wait(neverAborted), latch.wait(neverAborted)]
    expect(await isResolved(Promise.race(waiting))).toBe(false)
    latch.open()
    await Promise.all(waiting)
    expect(await isResolved(latch.wait(neverAborted))).toBe(true)
  })

  it('keeps waiters blocked if it is closed again before they resume', async () => {
    const latch = new Latch()
    const waiting = latch.wait(neverAborted)
    latch.open()
    latch.close()
    latch.close()
    expect(await isResolved(waiting)).toBe(false)
    latch.open()
    await waiting
  })

  it("rejects with the signal's reason on abort", async () => {
    const latch = new Latch()
    const stop = new AbortController()
    const waiting = latch.wait(stop.signal)
    stop.abort(new Error('given up'))
    await expect(waiting).rejects.toThrow('given up')
    latch.open()
    await expect(latch.wait(stop.signal)).rejects.toThrow('given up')
  })
})
