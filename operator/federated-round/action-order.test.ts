import { describe, expect, it } from 'vitest'
import { aCampaign, aHubState, aNode, aPod, aRoundState, anObservation } from '#operator/testing/builders.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { decide } from './decide.ts'
import type { Observation } from './types.ts'

const next = aHubState({ current: aRoundState({ phase: Phase.DONE }) })
const zoned = {
  campaign: aCampaign({ hierarchy: { type: 'Zones' } }),
  nodes: ['a', 'b', 'c'].map((name) => aNode(name, { labels: { site: 'north', ...zone('north') } })),
}

function zone(name: string): Record<string, string> {
  return { 'topology.kubernetes.io/zone': name }
}

describe('action order at the start of a round', () => {
  it.each<{ name: string; given: Partial<Observation>; want: string[] }>([
    {
      name: 'creates pods first if none is running, because the plan starts the deadline',
      given: { hub: next },
      want: ['createPod', 'createPod', 'createPod', 'applyCampaign'],
    },
    {
      name: 'sends the plan first if a participant has a running pod',
      given: { hub: next, pods: [aPod('b')] },
      want: ['applyCampaign', 'createPod', 'createPod'],
    },
    {
      name: 'creates pods first while the existing pods are still starting',
      given: { hub: next, pods: [aPod('b', { phase: 'Pending' })] },
      want: ['createPod', 'createPod', 'applyCampaign'],
    },
    {
      name: 'creates pods first if the only running pod is terminating',
      given: { hub: next, pods: [aPod('b', { deleting: true })] },
      want: ['createPod', 'createPod', 'applyCampaign'],
    },
    {
      name: 'creates pods first if the only running pod must be replaced',
      given: { hub: next, pods: [aPod('b', { configKey: 'another file' })] },
      want: ['deletePod', 'createPod', 'createPod', 'applyCampaign'],
    },
    {
      name: 'creates edge controllers before the plan and the training pods',
      given: { ...zoned, hub: next, pods: [aPod('b')] },
      want: ['createEdgeController', 'applyCampaign', 'createPod', 'createPod'],
    },
  ])('$name', ({ given, want }) => {
    expect(decide(anObservation(given)).actions.map(({ kind }) => kind)).toEqual(want)
  })
})
