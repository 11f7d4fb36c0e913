// `kubectl replace --force` deletes and recreates a DeviceProfile. In between, no node matches. These tests cover that
// gap.
import { describe, expect, it } from 'vitest'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import {
  aHubState,
  anEdgeController,
  aNode,
  aPod,
  aCampaign,
  aRoundState,
  anObservation,
  aZoneStatus,
  T0,
} from '#operator/testing/builders.ts'
import { decide } from '../decide.ts'

const nodes = ['a', 'b', 'c'].map((name) =>
  aNode(name, { labels: { site: 'north', 'topology.kubernetes.io/zone': 'north' } }),
)

const without = (profile: object, phase: Phase, tier = aZoneStatus('a')) =>
  decide(
    anObservation({
      campaign: aCampaign({ hierarchy: { type: 'Zones', zones: {} } }, { status: { tiers: [tier] } }),
      nodes,
      pods: nodes.map(({ name }) => aPod(name)),
      edgeControllers: tier.node === '' ? [] : [anEdgeController('a')],
      hub: aHubState({ current: aRoundState({ phase, closedUnixMs: T0 }) }),
      ...profile,
    }),
  )

const MISSING = { profiles: [], missingProfiles: ['gateway'] }

it('does not report training nodes as NodeGone while their profile is missing', () => {
  const causes = (profile: object) =>
    without(profile, Phase.COLLECTING).status?.participants?.map(({ node, reason }) => [node, reason])
  expect(causes(MISSING)).toEqual(nodes.map(({ name }) => [name, 'NotConnected']))
  expect(causes({ nodes: nodes.slice(1) })).toContainEqual(['a', 'NodeGone'])
})

it.each([
  [['repair', 'gateway'], []],
  [
    ['gateway', 'repair'],
    ['deletePod', 'createPod'],
  ],
])('replaces and creates pods only by the profiles of %j before the missing repair', (profiles, expected) => {
  const { actions } = decide(
    anObservation({
      campaign: aCampaign({ participants: { profiles } }),
      nodes,
      pods: [aPod('a', { configKey: 'of the repair' }), aPod('b')],
      hub: aHubState({ current: aRoundState({ phase: Phase.COLLECTING }) }),
      missingProfiles: ['repair'],
    }),
  )
  expect(actions.map(({ kind }) => kind).filter((kind) => kind.endsWith('Pod'))).toEqual(expected)
})

describe('zone whose profile is being replaced', () => {
  it('keeps its controller during a round', () => {
    const { actions, status } = without(MISSING, Phase.COLLECTING)
    // Without settings for raw values in the plan, the hub keeps those that it has.
    const expected = without({}, Phase.COLLECTING).actions.map((action) =>
      action.kind === 'applyCampaign' ? { ...action, plan: { ...action.plan, reading: undefined } } : action,
    )
    expect(actions).toEqual(expected)
    expect(status?.tiers).toEqual(without({}, Phase.COLLECTING).status?.tiers)
  })

  it('keeps its controller between rounds', () => {
    const { actions, status } = without(MISSING, Phase.DONE)
    expect(actions).toEqual([])
    expect(status?.tiers).toMatchObject([{ node: 'a', epoch: 1 }])
  })

  it('gets no controller if it had none', () => {
    const { actions } = without(MISSING, Phase.COLLECTING, aZoneStatus('', { pod: '', podUid: undefined }))
    expect(actions.map(({ kind }) => kind)).toEqual(['applyCampaign'])
  })
})
