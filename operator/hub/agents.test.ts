import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { Agents } from './agents.ts'

beforeEach(() => {
  vi.useFakeTimers()
})
afterEach(() => {
  vi.useRealTimers()
})

it('a change looks at the streams that it concerns, once, and at 100 of them in a second', () => {
  const agents = new Agents()
  const looked: string[] = []
  const nodes = Array.from({ length: 500 }, (_, index) => `edge-${index}`)
  for (const node of nodes) agents.add(node, { update: () => looked.push(node) })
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
