import { setImmediate as turn } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { ChangeQueue } from './change-queue.ts'

/** Creates changes that finish on demand. A log records the start and the end of each change. */
function createChanges(queue: ChangeQueue) {
  const seen: string[] = []
  const ends = new Map<string, () => void>()
  const change = (name: string) => async (): Promise<string> => {
    seen.push(`${name} begins`)
    await new Promise<void>((resolve) => ends.set(name, resolve))
    seen.push(`${name} ends`)
    return name
  }
  return {
    seen,
    alone: (name: string) => queue.run(change(name)),
    ofNode: (node: string, name = node) => queue.runForNode(node, change(name)),
    end: async (...names: string[]) => {
      for (const name of names) ends.get(name)?.()
      await turn()
    },
  }
}

it('serializes per-node changes only when they belong to the same node', async () => {
  const { seen, ofNode, end } = createChanges(new ChangeQueue(new AbortController().signal))
  const all = [ofNode('a', 'a1'), ofNode('a', 'a2'), ofNode('b')]
  await turn()
  expect(seen).toEqual(['a1 begins', 'b begins'])
  await end('a1')
  expect(seen.slice(2)).toEqual(['a1 ends', 'a2 begins'])
  await end('a2', 'b')
  expect(await Promise.all(all)).toEqual(['a1', 'a2', 'b'])
})

it('runs an exclusive change ahead of queued node changes', async () => {
  const { seen, alone, ofNode, end } = createChanges(new ChangeQueue(new AbortController().signal))
  const all = [ofNode('a'), alone('plan'), ofNode('b')]
  await turn()
  expect(seen).toEqual(['a begins'])
  await end('a')
  expect(seen.slice(1)).toEqual(['a ends', 'plan begins'])
  await end('plan')
  expect(seen.slice(3)).toEqual(['plan ends', 'b begins'])
  await end('b')
  await Promise.all(all)
})

it('continues after a change fails', async () => {
  const queue = new ChangeQueue(new AbortController().signal)
  const fails = (): Promise<never> => Promise.reject(new Error('the disk is full'))
  await expect(queue.run(fails)).rejects.toThrow('the disk is full')
  await expect(queue.runForNode('a', fails)).rejects.toThrow('the disk is full')
  expect(await queue.runForNode('a', () => Promise.resolve('done'))).toBe('done')
  expect(await queue.run(() => Promise.resolve('done'))).toBe('done')
})

it('makes an exclusive change wait for at most 32 per-node changes', async () => {
  const { seen, alone, ofNode, end } = createChanges(new ChangeQueue(new AbortController().signal))
  const nodes = Array.from({ length: 100 }, (_, i) => `node-${i}`)
  const all = nodes.map((node) => ofNode(node))
  await turn()
  const begun = nodes.slice(0, seen.length)
  expect(begun).toHaveLength(32)
  all.push(alone('plan'))
  await end(...begun)
  expect(seen.at(-1)).toBe('plan begins')
  await end('plan')
  for (let i = 0; i < nodes.length; i += 32) await end(...nodes)
  expect(await Promise.all(all)).toHaveLength(101)
})

it('lets running changes finish after an abort, but starts no new ones', async () => {
  const over = new AbortController()
  const queue = new ChangeQueue(over.signal)
  const { seen, ofNode, end } = createChanges(queue)
  const running = ofNode('a')
  const late = expect(ofNode('a', 'late')).rejects.toThrow('the campaign is over')
  await turn()
  over.abort(new Error('the campaign is over'))
  const ended = queue.drain().then(() => seen.push('ended'))
  await turn()
  expect(seen).toEqual(['a begins'])
  await end('a')
  await Promise.all([running, late, ended])
  expect(seen).toEqual(['a begins', 'a ends', 'ended'])
})
