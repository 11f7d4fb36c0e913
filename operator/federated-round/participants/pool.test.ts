import { describe, expect, it } from 'vitest'
import { aCampaign, aNode, aPod, aProfile, anObservation } from '#operator/testing/builders.ts'
import type { Observation } from '../types.ts'
import { getBlockedNodes, getPool, getUsableNodes } from './pool.ts'

const first = anObservation({
  nodes: [aNode('c'), aNode('b', { ready: 'False' }), aNode('x', { labels: {} }), aNode('a')],
})

describe('candidate pool', () => {
  it('sorts matching nodes and splits them into usable and blocked', () => {
    const names = [getPool(first), getUsableNodes(first), getBlockedNodes(first)].map((pool) =>
      pool.map(({ node }) => node.name),
    )
    expect(names).toEqual([['a', 'b', 'c'], ['a', 'c'], ['b']])
  })

  it.each<{ name: string; change: Partial<Observation>; isSame: boolean }>([
    { name: 'only the time and the pods change', change: { now: 0, pods: [aPod('a')] }, isSame: true },
    {
      name: 'only the status changes',
      change: { campaign: { ...first.campaign, resourceVersion: '2', status: { conditions: [] } } },
      isSame: true,
    },
    { name: 'a node changes', change: { nodes: [...first.nodes] }, isSame: false },
    { name: 'a profile changes', change: { profiles: [aProfile()] }, isSame: false },
    { name: 'the spec changes', change: { campaign: aCampaign() }, isSame: false },
  ])('decides whether to reuse the cached pool when $name (reused: $isSame)', ({ change, isSame }) => {
    const before = getPool(first)
    expect(getPool({ ...first, ...change }) === before).toBe(isSame)
  })
})
