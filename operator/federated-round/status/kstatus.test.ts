// Tests how generic kstatus tools, such as Flux and Helm, classify a campaign.
import { describe, expect, it } from 'vitest'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { FederatedRound } from '#operator/runtime/types.ts'
import {
  aHubState,
  aNode,
  aCampaign,
  aRoundState,
  anObservation,
  SECOND,
  T0,
} from '#operator/testing/builders.ts'
import { computeKstatus } from '#operator/testing/kstatus.ts'
import type { Kstatus } from '#operator/testing/kstatus.ts'
import { decide } from '../decide.ts'
import type { ModelView, Observation } from '../types.ts'

const belowQuorum = (attempt: number, closedUnixMs: number) =>
  aHubState({ current: aRoundState({ phase: Phase.SHORT, attempt, received: 1, closedUnixMs }) })

const refused: ModelView = { uid: 'uid-model', admitted: 'Refused', message: 'operator TopK', agents: [] }

const classify = (campaign: FederatedRound, changes: Partial<Observation> = {}): Kstatus => {
  const { status } = decide(anObservation({ campaign, ...changes }))
  return computeKstatus({ ...campaign, status })
}

describe('kstatus', () => {
  it.each<{ name: string; given: Partial<Observation>; want: Kstatus }>([
    { name: 'that is training', given: { hub: aHubState({ current: aRoundState() }) }, want: 'Current' },
    {
      name: 'that is backing off between attempts',
      given: { hub: belowQuorum(1, T0 + 5 * SECOND) },
      want: 'Current',
    },
    { name: 'without a model', given: { model: undefined }, want: 'InProgress' },
    { name: 'with too few nodes', given: { nodes: [aNode('a')] }, want: 'InProgress' },
    {
      name: 'whose hub is unreachable',
      given: { hub: { kind: 'unreachable', message: 'refused' } },
      want: 'InProgress',
    },
    { name: 'that is suspended', given: { campaign: aCampaign({ suspend: true }) }, want: 'InProgress' },
    { name: 'whose model was rejected', given: { model: refused }, want: 'Failed' },
    { name: 'whose attempts are exhausted', given: { hub: belowQuorum(3, T0) }, want: 'Failed' },
    {
      name: 'that is complete',
      given: {
        campaign: aCampaign({ publish: 'Never' }),
        hub: aHubState({ current: aRoundState({ round: 3, phase: Phase.DONE }) }),
      },
      want: 'Current',
    },
    {
      name: 'that is being deleted',
      given: { campaign: aCampaign({}, { deleting: true }) },
      want: 'Terminating',
    },
  ])('classifies a campaign (case: $name, expected: $want)', ({ given, want }) => {
    expect(classify(given.campaign ?? aCampaign(), given)).toBe(want)
  })

  it('classifies a generation that has not been reconciled as InProgress', () => {
    const campaign = aCampaign({}, { status: decide(anObservation()).status })
    expect(computeKstatus({ ...campaign, generation: 2 })).toBe('InProgress')
    expect(classify({ ...campaign, generation: 2 })).toBe('Current')
  })

  it('classifies a campaign that failed under an older release as Failed', () => {
    const now = decide(anObservation({ model: refused })).status
    const conditions = now?.conditions?.filter(({ type }) => type !== 'Stalled')
    const campaign = aCampaign({}, { status: { ...now, conditions }, generation: 2 })
    expect(computeKstatus({ ...campaign, generation: 1 })).toBe('InProgress')
    expect(classify(campaign)).toBe('Failed')
  })

  it('sets no Reconciling condition on a suspended campaign', () => {
    const { status } = decide(anObservation({ campaign: aCampaign({ suspend: true }) }))
    expect(status?.conditions?.map(({ type }) => type)).not.toContain('Reconciling')
  })
})
