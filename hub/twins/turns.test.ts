import { setImmediate } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { Turns } from './turns.ts'

it('lets other work run after every turn, and serves readers in order', async () => {
  const turns = new Turns()
  let order = ''
  const repeat = async (name: string, times: number, wait: () => Promise<void>): Promise<void> => {
    for (let count = 0; count < times; count += 1) {
      await wait()
      order += name
    }
  }
  const readers = ['a', 'b', 'c'].map((name) => repeat(name, 2, () => turns.take()))
  await Promise.all([...readers, repeat('.', 6, () => setImmediate())])
  expect(order).toBe('a.b.c.a.b.c.')
})
