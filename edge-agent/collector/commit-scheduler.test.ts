import { afterEach, beforeEach, expect, it, vi } from 'vitest'

import { CommitScheduler } from './commit-scheduler.ts'

let writes: PromiseWithResolvers<void>[]
let commits: CommitScheduler
let controller: AbortController
beforeEach(() => {
  vi.useFakeTimers()
  writes = []
  const write = async () => {
    writes.push(Promise.withResolvers())
    await writes.at(-1)?.promise
  }
  commits = new CommitScheduler({ write, flush: write })
  controller = new AbortController()
  commits.run(controller.signal).catch(() => {})
})
afterEach(() => {
  controller.abort()
  vi.useRealTimers()
})

it('resolves concurrent commit requests with one write, which starts after the last request', async () => {
  const resolved = vi.fn()
  const requests = [commits.request().then(resolved), commits.request().then(resolved)]
  writes[0]?.resolve()
  await vi.advanceTimersByTimeAsync(0)
  expect(resolved).not.toHaveBeenCalled()
  writes[1]?.resolve()
  await Promise.all(requests)
  expect(resolved).toHaveBeenCalledTimes(2)
  expect(writes).toHaveLength(2)
})

it('resolves commit requests without waiting for a hung disk', async () => {
  const waiting = commits.request()
  await vi.advanceTimersByTimeAsync(5_000)
  await expect(Promise.all([waiting, commits.request()])).resolves.toHaveLength(2)
})
