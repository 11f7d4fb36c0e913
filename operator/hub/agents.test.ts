import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { Agents } from './agents.ts'

beforeEach(() => {
  vi.useFakeTimers()
})
afterEach(() => {
  vi.useRealTimers()
})

it('updates each affected stream once, at 100 messages per second', () => {
  const agents = new Agents()
  const looked: string[] = []
  const nodes = Array.from({ length: 500 }, (_, index) => `edge-${index}`)
  for (const node of nodes) agents.add(node, { update: () => looked.push(node) > 0 })
  agents.update(['edge-0', 'not-connected'])
  agents.update(['edge-1'])
  expect(looked).toEqual(['edge-0', 'edge-1'])
  const concerned = nodes.slice(2, 250)
  agents.update(concerned)
  agents.update(concerned.slice(200))
  expect(looked).toHaveLength(100)
  vi.advanceTimersByTime(1_000)
  expect(looked).toHaveLength(200)
  vi.advanceTimersByTime(5_000)
  expect(looked).toEqual(nodes.slice(0, 250))
  agents.stop()
})

it('reaches a canary within seconds when 10,000 unchanged nodes are queued first', () => {
  const agents = new Agents()
  const nodes = Array.from({ length: 10_000 }, (_, index) => `edge-${index}`)
  for (const node of nodes) agents.add(node, { update: () => false })
  const update = vi.fn(() => true)
  agents.add('canary', { update })
  agents.update([...nodes, 'canary'])
  vi.advanceTimersByTime(5_000)
  expect(update).toHaveBeenCalledOnce()
  agents.stop()
})
