import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { AgentStreams } from './agent-streams.ts'

beforeEach(() => {
  vi.useFakeTimers()
})
afterEach(() => {
  vi.useRealTimers()
})

it('updates each affected stream once, sending at most 100 messages per second', () => {
  const agents = new AgentStreams()
  const updated: string[] = []
  const nodes = Array.from({ length: 500 }, (_, index) => `edge-${index}`)
  for (const node of nodes) agents.add(node, { update: () => updated.push(node) > 0 })
  agents.update(['edge-0', 'not-connected'])
  agents.update(['edge-1'])
  expect(updated).toEqual(['edge-0', 'edge-1'])
  const affected = nodes.slice(2, 250)
  agents.update(affected)
  agents.update(affected.slice(200))
  expect(updated).toHaveLength(100)
  vi.advanceTimersByTime(1_000)
  expect(updated).toHaveLength(200)
  vi.advanceTimersByTime(5_000)
  expect(updated).toEqual(nodes.slice(0, 250))
  agents.stop()
})

it('updates a canary node within seconds even if 10,000 unchanged nodes are queued ahead of it', () => {
  const agents = new AgentStreams()
  const nodes = Array.from({ length: 10_000 }, (_, index) => `edge-${index}`)
  for (const node of nodes) agents.add(node, { update: () => false })
  const update = vi.fn(() => true)
  agents.add('canary', { update })
  agents.update([...nodes, 'canary'])
  vi.advanceTimersByTime(5_000)
  expect(update).toHaveBeenCalledOnce()
  agents.stop()
})
