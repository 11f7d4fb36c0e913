import { afterEach, beforeEach, expect, it, vi } from 'vitest'

import { Commits } from './commits.ts'

let writes: PromiseWithResolvers<void>[]
let commits: Commits
let ending: AbortController
beforeEach(() => {
  vi.useFakeTimers()
  writes = []
  const write = async () => {
    writes.push(Promise.withResolvers())
    await writes.at(-1)?.promise
  }
  commits = new Commits({ write, flush: write })
  ending = new AbortController()
  commits.run(ending.signal).catch(() => {})
})
afterEach(() => {
  ending.abort()
  vi.useRealTimers()
})

it('resolves concurrent commit requests together, after a write that started later', async () => {
  const answered = vi.fn()
  const requests = [commits.request().then(answered), commits.request().then(answered)]
  writes[0]?.resolve()
  await vi.advanceTimersByTimeAsync(0)
  expect(answered).not.toHaveBeenCalled()
  writes[1]?.resolve()
  await Promise.all(requests)
  expect(answered).toHaveBeenCalledTimes(2)
  expect(writes).toHaveLength(2)
})

it('resolves commit requests without waiting for a hung disk', async () => {
  const waiting = commits.request()
  await vi.advanceTimersByTimeAsync(5_000)
  await expect(Promise.all([waiting, commits.request()])).resolves.toHaveLength(2)
})
