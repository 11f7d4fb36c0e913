// Tests retries of a round that missed its quorum.
import { describe, expect, it } from 'vitest'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import {
  aHubState,
  aNode,
  aParticipant,
  aCampaign,
  aRoundState,
  anObservation,
  SECOND,
  T0,
} from '#operator/testing/builders.ts'
import { decide } from './decide.ts'
import type { Observation } from './types.ts'

function plan(observed: Observation) {
  const action = decide(observed).actions.find((entry) => entry.kind === 'applyCampaign')
  return action?.kind === 'applyCampaign' ? action.plan : undefined
}

describe('round retry', () => {
  it('selects the nodes whose update was already accepted', () => {
    const current = aRoundState({ phase: Phase.SHORT, received: 1, participants: ['a', 'b'] })
    const observed = anObservation({
      campaign: aCampaign({ participants: { profiles: ['gateway'], perRound: 2 } }),
      nodes: [aNode('b'), aNode('c', { ready: 'False' }), aNode('d')],
      hub: aHubState({
        current,
        participants: [aParticipant('a', { updateAccepted: true }), aParticipant('b')],
      }),
    })
    expect(plan(observed)?.round?.attempt).toBe(2)
    expect(plan(observed)?.round?.participants).toContain('a')
    expect(plan(observed)?.round?.participants).toHaveLength(2)
    expect(plan(observed)?.round?.participants).not.toContain('c')
  })

  it('gives pods to the members of an open group, in addition to the nodes that it draws', () => {
    const campaign = aCampaign({ participants: { profiles: ['gateway'], perRound: 2 } })
    const nodes = Array.from('abcdefgh', (name) => aNode(name))
    const retry = (openMembers: string[]) => {
      const masking = { groups: [], ready: 0, message: '', openMembers }
      const hub = aHubState({ current: aRoundState({ phase: Phase.SHORT, masking }) })
      const observed = anObservation({ campaign, nodes, hub, pods: [] })
      const pods = decide(observed).actions.flatMap((action) =>
        action.kind === 'createPod' ? [action.pod.node] : [],
      )
      expect(plan(observed)?.round?.participants).toEqual(pods)
      return pods
    }
    const drawn = retry([])
    const members = Array.from('abcdefgh')
      .filter((name) => !drawn.includes(name))
      .slice(0, 3)
    expect(retry([...members, 'removed'])).toEqual([...drawn, ...members].sort())
  })

  it('lets other nodes take the slots of nodes that are still training', () => {
    const names = ['a', 'b', 'c', 'd', 'e', 'f']
    const completion = { minUpdates: 2, deadlineSeconds: 60, maxAttempts: 50 }
    const campaign = aCampaign({ participants: { profiles: ['gateway'], perRound: 2 }, completion })
    const participants = names.map((name) => aParticipant(name, { trainsFrom: Number('ab'.includes(name)) }))
    const drawnAfter = (attempt: number): string[] => {
      const current = aRoundState({ phase: Phase.SHORT, attempt, closedUnixMs: T0 - 600 * SECOND })
      const hub = aHubState({ current, participants })
      return (
        plan(anObservation({ campaign, nodes: names.map((name) => aNode(name)), hub }))?.round
          ?.participants ?? []
      )
    }
    const drawn = Array.from({ length: 10 }, (_, attempt) => drawnAfter(attempt + 1))
    expect(new Set(drawn.flat())).toEqual(new Set(names))
  })

  it.each([
    { attempt: 3, received: 1, want: 'Failed' },
    { attempt: 3, received: 2, want: 'Training' },
    { attempt: 4, received: 2, want: 'Failed' },
  ])(
    'sets the phase to $want, counting late updates (attempt: $attempt of 3, updates: $received of 2)',
    (row) => {
      const { attempt, received, want } = row
      const current = aRoundState({ phase: Phase.SHORT, attempt, received })
      expect(decide(anObservation({ hub: aHubState({ current }) })).status?.phase).toBe(want)
    },
  )

  it('names a single attempt in the singular', () => {
    const campaign = aCampaign({ completion: { minUpdates: 2, maxAttempts: 1 } })
    const hub = aHubState({ current: aRoundState({ phase: Phase.SHORT, attempt: 1 }) })
    const { status } = decide(anObservation({ campaign, hub }))
    expect(status?.conditions?.find(({ type }) => type === 'Failed')?.message).toMatch(/after 1 attempt\b/)
  })

  it("includes a node's reported failure in the Failed condition after the last attempt", () => {
    const failure = { failureReason: 'TrainingDiverged', failureMessage: 'the loss is not finite' }
    const hub = aHubState({
      current: aRoundState({ phase: Phase.SHORT, attempt: 3, participants: ['a', 'b'] }),
      participants: [aParticipant('a'), aParticipant('b', failure)],
    })
    const failed = decide(anObservation({ hub })).status?.conditions?.find(({ type }) => type === 'Failed')
    expect(failed).toMatchObject({ status: 'True', reason: 'QuorumNotReached' })
    expect(failed?.message).toMatch(
      /after 3 attempts; b TrainingDiverged: the loss is not finite; \S+learningRate is [\d.]+: /,
    )
  })

  it.each(['Ready', 'Progressing'])("includes a node's reported failure in %s between attempts", (type) => {
    const failure = { failureReason: 'DatasetUnreadable', failureMessage: 'no such file' }
    const hub = aHubState({
      current: aRoundState({ phase: Phase.SHORT, attempt: 1, closedUnixMs: T0 }),
      participants: [aParticipant('a', failure), aParticipant('b', failure)],
    })
    const { status } = decide(anObservation({ hub, now: T0 + SECOND }))
    const found = status?.conditions?.find((each) => each.type === type)
    expect(found).toMatchObject({ status: 'True', reason: 'RetryingRound' })
    expect(found?.message).toMatch(/; retrying at \S+Z; a DatasetUnreadable: no such file$/)
  })
})
