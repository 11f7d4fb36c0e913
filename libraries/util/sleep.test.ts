import { describe, expect, it } from 'vitest'
import { raceAbort, sleep } from './sleep.ts'

describe('raceAbort', () => {
  it('returns the result of the work', async () => {
    expect(await raceAbort(Promise.resolve(3), new AbortController().signal)).toBe(3)
  })

  it('rejects as soon as the signal aborts', async () => {
    const controller = new AbortController()
    const waiting = raceAbort(new Promise(() => undefined), controller.signal)
    controller.abort()
    await expect(waiting).rejects.toThrow('the wait was aborted')
  })

  // An unhandled rejection would crash the process and fail the test run.
  it('ignores a failure of the work after the abort', async () => {
    const work = Promise.withResolvers<never>()
    await expect(raceAbort(work.promise, AbortSignal.abort(new Error('stopped')))).rejects.toThrow('stopped')
    work.reject(new Error('the compiler is closed'))
    await new Promise((resolve) => setImmediate(resolve))
  })
})

describe('sleep', () => {
  it("rejects with the signal's reason on abort", async () => {
    const controller = new AbortController()
    const sleeping = sleep(60_000, controller.signal)
    controller.abort(new Error('no longer needed'))
    await expect(sleeping).rejects.toThrow('no longer needed')
  })
})
