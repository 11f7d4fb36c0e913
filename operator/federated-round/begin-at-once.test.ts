import { describe, expect, it } from 'vitest'
import { aCampaign, aHubState, aNode, aPod, aRoundState, aSight } from '#operator/testing/builders.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { decide } from './decide.ts'
import type { Observation } from './decision.ts'

const next = aHubState({ current: aRoundState({ phase: Phase.DONE }) })
const zoned = {
  campaign: aCampaign({ hierarchy: { type: 'Zones' } }),
  nodes: ['a', 'b', 'c'].map((name) => aNode(name, { labels: { site: 'north', ...zone('north') } })),
}

function zone(name: string): Record<string, string> {
  return { 'topology.kubernetes.io/zone': name }
}

describe('the order of a round', () => {
  it.each<{ name: string; given: Partial<Observation>; want: string[] }>([
    {
      name: 'pods first in a round that nobody could begin: its deadline runs from the plan on',
      given: { hub: next },
      want: ['createPod', 'createPod', 'createPod', 'applyCampaign'],
    },
    {
      name: 'the plan first when one of the asked nodes can begin',
      given: { hub: next, pods: [aPod('b')] },
      want: ['applyCampaign', 'createPod', 'createPod'],
    },
    {
      name: 'pods first while those that were made are still starting',
      given: { hub: next, pods: [aPod('b', { phase: 'Pending' })] },
      want: ['createPod', 'createPod', 'applyCampaign'],
    },
    {
      name: 'pods first when the only one that runs is going away',
      given: { hub: next, pods: [aPod('b', { deleting: true })] },
      want: ['createPod', 'createPod', 'applyCampaign'],
    },
    {
      name: 'pods first when the only one that runs has to be replaced',
      given: { hub: next, pods: [aPod('b', { madeOf: 'another file' })] },
      want: ['deletePod', 'createPod', 'createPod', 'applyCampaign'],
    },
    {
      name: 'edge controllers before both: their nodes train through them',
      given: { ...zoned, hub: next, pods: [aPod('b')] },
      want: ['createEdgeController', 'applyCampaign', 'createPod', 'createPod'],
    },
  ])('$name', ({ given, want }) => {
    expect(decide(aSight(given)).actions.map(({ kind }) => kind)).toEqual(want)
  })
})
