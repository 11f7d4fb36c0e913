import { describe, expect, it } from 'vitest'
import type { Toleration } from '../kube/resources.ts'
import { findObstacle } from './taints.ts'
import { aNode } from '../testing/builders.ts'

const taint = { key: 'dedicated', value: 'video', effect: 'NoSchedule' }

describe('taint toleration', () => {
  it.each<{ name: string; toleration: Toleration; tolerated: boolean }>([
    { name: 'Exists on the same key', toleration: { key: 'dedicated', operator: 'Exists' }, tolerated: true },
    { name: 'Exists without a key', toleration: { operator: 'Exists' }, tolerated: true },
    { name: 'the same value', toleration: { key: 'dedicated', value: 'video' }, tolerated: true },
    { name: 'a different value', toleration: { key: 'dedicated', value: 'audio' }, tolerated: false },
    { name: 'a different key', toleration: { key: 'edge', operator: 'Exists' }, tolerated: false },
    { name: 'the same effect', toleration: { operator: 'Exists', effect: 'NoSchedule' }, tolerated: true },
    { name: 'a different effect', toleration: { operator: 'Exists', effect: 'NoExecute' }, tolerated: false },
  ])(
    'checks whether a toleration matches (case: $name, tolerated: $tolerated)',
    ({ toleration, tolerated }) => {
      const isSchedulable = findObstacle(aNode('a', { taints: [taint] }), [toleration]) === undefined
      expect(isSchedulable).toBe(tolerated)
      const both = aNode('a', { taints: [taint, { key: 'other', effect: 'NoExecute' }] })
      const toleratesAll = toleration.key === undefined && toleration.effect === undefined
      expect(findObstacle(both, [toleration]) === undefined).toBe(toleratesAll)
    },
  )
})

it.each([
  { node: aNode('a'), reason: undefined },
  { node: aNode('a', { labels: { 'kubernetes.io/os': 'linux' } }), reason: undefined },
  {
    node: aNode('a', { labels: { 'kubernetes.io/os': 'windows' } }),
    reason: { system: 'windows' },
  },
  { node: aNode('a', { unschedulable: true }), reason: { isCordoned: true } },
  {
    node: aNode('a', { taints: [taint] }),
    reason: { taint },
  },
])('explains why a node is unschedulable: $reason', ({ node, reason }) => {
  expect(findObstacle(node, [])).toEqual(reason)
})
