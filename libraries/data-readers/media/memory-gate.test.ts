import { setImmediate } from 'node:timers/promises'

import { expect, it } from 'vitest'

import { MemoryGate } from './memory-gate.ts'

const MIB = 2 ** 20

it.each([
  ['overlaps small jobs', 8, 0, 'a b /a /b'],
  ['overlaps large jobs that fit together', 100, 200, 'a b /a /b'],
  ['frees the memory of a job before the next that would not fit beside it', 100, 199, 'a /a collect b /b'],
  ['runs a job that may not fit at all alone', 100, 50, 'collect a /a collect b /b'],
])('%s, even if one fails', async (_, size, free, expected) => {
  const events: string[] = []
  const gate = new MemoryGate({ getFreeBytes: () => free * MIB, collect: () => void events.push('collect') })
  const run = (name: string) =>
    gate.run(size * MIB, async () => {
      events.push(name)
      await setImmediate()
      events.push(`/${name}`)
      if (name === 'a') throw new Error('corrupt')
      return name
    })
  expect(await Promise.all([run('a').catch(String), run('b')])).toEqual(['Error: corrupt', 'b'])
  expect(events.join(' ')).toBe(expected)
})
