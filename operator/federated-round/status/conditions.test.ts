import { describe, expect, it } from 'vitest'
import {
  aCampaign,
  aHubState,
  aNode,
  aRoundState,
  anObservation,
  SECOND,
  T0,
} from '#operator/testing/builders.ts'
import { decide } from '../decide.ts'

const conditionIn = (status: ReturnType<typeof decide>['status'], type: string) =>
  status?.conditions?.find((entry) => entry.type === type)

describe('FederatedRound conditions', () => {
  it('reports what the campaign is waiting for, and the deadline', () => {
    const { status } = decide(anObservation({ nodes: [aNode('a')] }))
    expect(conditionIn(status, 'ParticipantsAvailable')).toMatchObject({
      status: 'False',
      reason: 'NotEnoughNodes',
    })
    expect(conditionIn(status, 'Progressing')?.message).toBe(
      '1 of 1 matching nodes can train, a round needs 2; waiting until 2026-01-01T01:00:10Z, then failing (startDeadlineSeconds)',
    )
  })

  it("keeps lastTransitionTime while a condition's status is unchanged", () => {
    const first = decide(anObservation()).status
    const campaign = aCampaign({}, { status: first })
    const hub = aHubState({ current: aRoundState() })
    const later = decide(anObservation({ now: T0 + 500 * SECOND, campaign, hub })).status
    const [before, after] = [first, later].map((status) => conditionIn(status, 'Progressing'))
    expect(before?.lastTransitionTime).toBeDefined()
    expect(after?.lastTransitionTime).toBe(before?.lastTransitionTime)
  })
})
