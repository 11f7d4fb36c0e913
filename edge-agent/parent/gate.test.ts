import { describe, expect, it } from 'vitest'

import { Gate } from './gate.ts'

const patient = new AbortController().signal

/** Whether the promise has resolved by the next turn of the event loop. */
async function passes(passing: Promise<unknown>): Promise<boolean> {
  const later = new Promise<boolean>((resolve) => setImmediate(resolve, false))
  return await Promise.race([passing.then(() => true), later])
}

describe('Latch', () => {
  it('starts closed and releases all waiters when opened', async () => {
    const gate = new Gate()
    const waiting = [gate.passed(patient), gate.passed(patient)]
    expect(await passes(Promise.race(waiting))).toBe(false)
    gate.open()
    await Promise.all(waiting)
    expect(await passes(gate.passed(patient))).toBe(true)
  })

  it('keeps waiters blocked if it is closed again before they resume', async () => {
    const gate = new Gate()
    const waiting = gate.passed(patient)
    gate.open()
    gate.close()
    gate.close()
    expect(await passes(waiting)).toBe(false)
    gate.open()
    await waiting
  })

  it("rejects with the signal's reason on abort", async () => {
    const gate = new Gate()
    const stop = new AbortController()
    const waiting = gate.passed(stop.signal)
    stop.abort(new Error('given up'))
    await expect(waiting).rejects.toThrow('given up')
    gate.open()
    await expect(gate.passed(stop.signal)).rejects.toThrow('given up')
  })
})
