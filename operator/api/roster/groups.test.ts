import { expect, it } from 'vitest'
import { aNode, SECOND, T0 } from '#operator/testing/builders.ts'
import { groupNodes } from './groups.ts'

const NOW = T0 + 600 * SECOND
const CRASHED = { state: 'Failed', reason: 'CrashLoopBackOff', message: 'exit code 1' } as const

it("groups equal nodes, and prefers a node's own problem to its pod's stale status", () => {
  const labels = { zone: 'north' }
  const { groups } = groupNodes(
    [
      { node: aNode('a', { labels }), cause: undefined, startedMs: T0 },
      { node: aNode('b', { labels }), cause: undefined, startedMs: NOW + 3600 * SECOND },
      { node: aNode('c', { labels }), cause: undefined, startedMs: NOW - SECOND },
      { node: aNode('d'), cause: CRASHED, startedMs: NOW },
      { node: aNode('e', { ready: 'Unknown' }), cause: CRASHED, startedMs: T0 },
    ],
    'zone',
    NOW,
  )
  expect(groups).toEqual([
    { zone: 'north', nodes: ['a', 'b'] },
    { zone: 'north', nodes: ['c'], startedMs: NOW - SECOND },
    { zone: '-', nodes: ['d'], cause: CRASHED },
    { zone: '-', nodes: ['e'], cause: expect.objectContaining({ reason: 'NodeUnreachable' }) as object },
  ])
})

it('fits 10,000 different failures into one message, and counts the messages that it omits', () => {
  const nodes = Array.from({ length: 10_000 }, (_, index) => ({
    node: aNode(`node-${index}`),
    startedMs: T0,
    cause: { ...CRASHED, message: `${index}`.repeat(1000) },
  }))
  const roster = groupNodes(nodes, 'zone', NOW)
  expect(JSON.stringify(roster).length).toBeLessThan(2 ** 20)
  expect(roster.groups.flatMap((group) => group.nodes)).toHaveLength(10_000)
  expect(roster.notes).toEqual(['9000 nodes have a reason without a message: see their pods'])
})
