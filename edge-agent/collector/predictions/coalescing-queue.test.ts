import { setImmediate } from 'node:timers/promises'

import { expect, it } from 'vitest'

import { CoalescingQueue } from './coalescing-queue.ts'

it('runs only the newest waiting item per device, within the concurrency limit', async () => {
  const started: string[] = []
  const ends: (() => void)[] = []
  const queue = new CoalescingQueue<number>(async (device, item) => {
    started.push(`${device}${item}`)
    await new Promise<void>((resolve) => ends.push(resolve))
  }, 2)
  for (const [device, item] of [
    ['a', 1],
    ['a', 2],
    ['b', 1],
    ['c', 1],
    ['a', 3],
    ['c', 2],
  ] as const)
    queue.add(device, item)
  expect(started).toEqual(['a1', 'b1'])
  while (ends.length > 0) {
    ends.shift()?.()
    await setImmediate()
  }
  expect(started).toEqual(['a1', 'b1', 'a3', 'c2'])
})
