import { expect, it } from 'vitest'
import { EventQueue } from './event-queue.ts'

it('runs events by time and then by name, regardless of insertion order', async () => {
  const queue = new EventQueue(1000)
  const seen: string[] = []
  const add = (atMs: number, name: string): (() => void) =>
    queue.add({ atMs, name, run: () => void seen.push(`${name} ${queue.now()}`) })
  add(1500, 'b')
  add(1500, 'a')
  queue.after(500, () => void seen.push(`hub ${queue.now()}`))
  add(1200.4, 'z')
  const cancel = add(1300, 'never')
  add(900, 'past')
  cancel()
  expect(queue.peek(2).map(({ name }) => name)).toEqual(['past', 'z'])
  while (await queue.step());
  expect(seen).toEqual(['past 1000', 'z 1201', 'hub 1500', 'a 1500', 'b 1500'])
})
