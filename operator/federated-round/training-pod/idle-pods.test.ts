import { describe, expect, it } from 'vitest'
import type { ParticipantState } from '#federation/wire/generated/tributary.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import {
  aCampaign,
  aHubState,
  aParticipant,
  aPod,
  aRoundState,
  anObservation,
} from '#operator/testing/builders.ts'
import { decide } from '../decide.ts'

interface Given {
  /** State of node a, which is not selected for round 10 of 20. */
  state?: Partial<ParticipantState>
  round?: number
  phase?: Phase
  spec?: object
}

/** Returns the decided actions: the pod UID for a deletion, otherwise the action kind. */
function actions({ state = {}, round = 10, phase = Phase.COLLECTING, spec = {} }: Given): string[] {
  const current = aRoundState({ round, phase, participants: ['b', 'c'] })
  const observed = anObservation({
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
  return decide(observed).actions.map((action) => (action.kind === 'deletePod' ? action.uid : action.kind))
}

const zones = { hierarchy: { type: 'Zones' } }

describe('idle training pod', () => {
  it.each<{ name: string; given: Given }>([
    { name: 'is deleted after five idle rounds, once the plan has been sent', given: {} },
    {
      name: 'is deleted after ten idle rounds if zones accept late updates',
      given: { state: { idleRounds: 10 }, spec: { ...zones, lateUpdates: 'Carry' } },
    },
    { name: 'is deleted if at least five rounds remain', given: { round: 15 } },
  ])('$name', ({ given }) => {
    expect(actions(given).slice(-2)).toEqual(['applyCampaign', 'uid-a'])
  })

  it.each<{ name: string; given: Given }>([
    { name: 'after four idle rounds', given: { state: { idleRounds: 4 } } },
    { name: 'if the hub does not report idle rounds', given: { state: { idleRounds: undefined } } },
    { name: 'while it is still training', given: { state: { trainsFrom: 4 } } },
    { name: 'while its update counts in this round', given: { state: { updateAccepted: true } } },
    { name: 'while its update counts in the next round', given: { state: { countsNext: true } } },
    { name: 'while it is disconnected', given: { state: { connected: false } } },
    { name: 'near the end of the campaign, so that it can clean up its directory', given: { round: 16 } },
    {
      name: 'after five idle rounds if zones accept late updates',
      given: { spec: { ...zones, lateUpdates: 'Carry' } },
    },
    { name: 'if its node is selected for the next round', given: { phase: Phase.DONE } },
  ])('is not deleted: $name', ({ given }) => {
    expect(actions(given)).not.toContain('uid-a')
  })
})
