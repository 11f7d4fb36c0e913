// A failed campaign keeps reporting why its nodes and zones failed.
import { describe, expect, it } from 'vitest'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import {
  aHubState,
  anEdgeController,
  aNode,
  aParticipant,
  aPod,
  aCampaign,
  aRoundState,
  anObservation,
  aZoneStatus,
  SECOND,
  T0,
} from '#operator/testing/builders.ts'
import { decide } from '../decide.ts'
import type { Observation } from '../types.ts'

const unreadable = { reason: 'DatasetUnreadable', message: 'data set /data/samples.csv: ENOENT' }
const reported = [{ node: 'b', ...unreadable }]
const completion = { minUpdates: 2, deadlineSeconds: 60, maxAttempts: 1 }

/** The only attempt has closed. Node a's update was accepted, node b reported a failure, and node c sent nothing. */
const belowQuorum = aHubState({
  current: aRoundState({ phase: Phase.SHORT, received: 1, closedUnixMs: T0 + 5 * SECOND }),
  participants: [
    aParticipant('a', { updateAccepted: true }),
    aParticipant('b', { failureReason: unreadable.reason, failureMessage: unreadable.message }),
    aParticipant('c'),
  ],
})

const running = { round: 1, conditions: [], participants: [] }

function decideStatus(changes: Partial<Observation>, status: FederatedRoundStatus = running, spec = {}) {
  const campaign = aCampaign({ completion, ...spec }, { status })
  return decide(anObservation({ campaign, pods: ['a', 'b', 'c'].map((name) => aPod(name)), ...changes }))
    .status
}

describe('failed campaign status', () => {
  it('lists every node that sent no update, even if the previous status listed none', () => {
    const status = decideStatus({ hub: belowQuorum })
    expect(status?.phase).toBe('Failed')
    const late = { node: 'c', reason: 'Late', message: 'sent no update before round 1 closed' }
    expect(status?.participants).toEqual([...reported, late])
  })

  it('does not blame a node for an attempt that closed early', () => {
    const hub = aHubState({
      current: aRoundState({ phase: Phase.SHORT, reason: 'QuorumOutOfReach', closedUnixMs: T0 + SECOND }),
      participants: [aParticipant('c')],
    })
    expect(decideStatus({ hub })?.participants).toContainEqual({
      node: 'c',
      reason: 'Late',
      message: 'was still working when round 1 closed early, because too many other nodes had failed',
    })
  })

  it('stays the same after the pods and the hub data are gone', () => {
    const status = decideStatus({ hub: belowQuorum })
    const later = decideStatus({ hub: aHubState({ known: false }), pods: [], nodes: [] }, status)
    expect(later).toEqual(status)
  })

  const unreachable: Observation['hub'] = { kind: 'unreachable', message: 'no route' }
  it.each([
    { hub: 'is unreachable', campaign: unreachable, reason: 'DeadlineExceeded' },
    { hub: 'has lost its data', campaign: aHubState({ known: false }), reason: 'HubDataLost' },
  ])('keeps the last known progress when the hub $hub', ({ campaign: hub, reason }) => {
    const participants = [{ node: 'a', reason: 'NodeUnreachable', message: 'unreachable' }, ...reported]
    const before = { ...running, round: 2, roundProgress: '2/3', metric: '0.900', participants }
    const spec = reason === 'DeadlineExceeded' ? { activeDeadlineSeconds: 5 } : {}
    const nodes = [aNode('a'), aNode('b'), aNode('c', { ready: 'Unknown' })]
    const status = decideStatus({ hub, nodes }, before, spec)
    expect(status?.conditions?.find(({ type }) => type === 'Failed')).toMatchObject({
      status: 'True',
      reason,
    })
    expect(status).toMatchObject({ round: 2, roundProgress: '2/3', metric: '0.900' })
    expect(status?.participants?.map(({ node, ...rest }) => `${node} ${rest.reason}`)).toEqual([
      'b DatasetUnreadable',
      'c NodeUnreachable',
    ])
  })

  it('reports why a zone lost its edge controller', () => {
    const labels = { site: 'north', 'topology.kubernetes.io/zone': 'north' }
    const nodes = ['a', 'b', 'c'].map((name) => aNode(name, { labels, unschedulable: true }))
    const spec = { hierarchy: { type: 'Zones', zones: {} } }
    const status = decideStatus({ hub: belowQuorum, nodes }, { ...running, tiers: [aZoneStatus('a')] }, spec)
    const message = `pod ${anEdgeController('a').name} was deleted`
    expect(status?.tiers).toMatchObject([{ zone: 'north', state: 'Lost', message }])
    expect(status?.participants?.map(({ node }) => node)).toEqual(['b', 'c'])
  })
})

it("keeps a campaign's last status.participants when it completes", () => {
  const current = aRoundState({ phase: Phase.DONE, round: 3, received: 2, closedUnixMs: T0 })
  const hub = aHubState({ current, participants: [aParticipant('a', { round: 3 })] })
  const status = decideStatus({ hub }, { ...running, round: 3, participants: reported }, { publish: 'Never' })
  expect(status).toMatchObject({ phase: 'Completed', participants: reported })
})
