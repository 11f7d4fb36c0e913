import { describe, expect, it } from 'vitest'
import type { ParticipantState } from '#federation/wire/generated/tributary.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { aCampaign, aHubState, aParticipant, aPod, aRoundState, aSight } from '#operator/testing/builders.ts'
import { decide } from './decide.ts'

interface Given {
  /** Of node a, which round 10 of 20 does not ask. */
  state?: Partial<ParticipantState>
  round?: number
  phase?: Phase
  spec?: object
}

/** What is done beside the plan. */
function actions({ state = {}, round = 10, phase = Phase.COLLECTING, spec = {} }: Given): string[] {
  const current = aRoundState({ round, phase, participants: ['b', 'c'] })
  const seen = aSight({
    campaign: aCampaign({ rounds: 20, publish: 'Never', ...spec }),
    pods: ['a', 'b', 'c'].map((node) => aPod(node)),
    hub: aHubState({
      current,
      participants: [
        aParticipant('a', { round, idleRounds: 5, ...state }),
        aParticipant('b', { round, idleRounds: 0 }),
        aParticipant('c', { round, idleRounds: 0 }),
      ],
    }),
  })
  return decide(seen).actions.map((action) => (action.kind === 'deletePod' ? action.uid : action.kind))
}

const zones = { hierarchy: { type: 'Zones' } }

describe('the pod of a node that rounds do not ask', () => {
  it.each<{ name: string; given: Given }>([
    { name: 'goes after five rounds, once the others have their plan', given: {} },
    {
      name: 'goes after ten, where updates may come late to a zone',
      given: { state: { idleRounds: 10 }, spec: { ...zones, lateUpdates: 'Carry' } },
    },
    { name: 'goes while as many rounds still come', given: { round: 15 } },
  ])('$name', ({ given }) => {
    expect(actions(given).slice(-2)).toEqual(['applyCampaign', 'uid-a'])
  })

  it.each<{ name: string; given: Given }>([
    { name: 'after four rounds', given: { state: { idleRounds: 4 } } },
    { name: 'with a hub that does not count them', given: { state: { idleRounds: undefined } } },
    { name: 'while it trains on', given: { state: { trainsFrom: 4 } } },
    { name: 'while an update of it counts in this round', given: { state: { updateAccepted: true } } },
    { name: 'while an update of it counts in the next round', given: { state: { countsNext: true } } },
    { name: 'while nobody hears it', given: { state: { connected: false } } },
    { name: 'when the campaign is soon over: it clears the folder then', given: { round: 16 } },
    { name: 'where updates may come late to a zone', given: { spec: { ...zones, lateUpdates: 'Carry' } } },
    { name: 'when the next round asks it', given: { phase: Phase.DONE } },
  ])('stays $name', ({ given }) => {
    expect(actions(given)).not.toContain('uid-a')
  })
})
