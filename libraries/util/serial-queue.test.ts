import { setImmediate as turn } from 'node:timers/promises'

import { expect, it } from 'vitest'

import { SerialQueue } from './serial-queue.ts'

it('runs tasks in order and continues after a failed task', async () => {
  const queue = new SerialQueue()
  const seen: string[] = []
  const work = (name: string) => async () => {
    seen.push(`${name} begins`)
    await turn()
    seen.push(`${name} ends`)
    if (name === 'b') throw new Error('b failed')
    return name
  }
  const results = [queue.run(work('a')), queue.run(work('b'))]
  queue.add(work('c'))
  expect(await Promise.allSettled(results)).toMatchObject([{ value: 'a' }, { reason: new Error('b failed') }])
  await queue.idle()
  expect(seen).toEqual(['a begins', 'a ends', 'b begins', 'b ends', 'c begins', 'c ends'])
})
