// Scenarios and summaries for the tests of the diagnosis.
import { type RoundState, RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { Observation } from '#operator/federated-round/types.ts'
import { aHubState, aParticipant, aPod, aRoundState, T0 } from '#operator/testing/builders.ts'
import type { FleetSnapshot } from '../snapshot.ts'
import { condition, fleet } from './objects.ts'
import { diagnose } from '../diagnosis/diagnose.ts'

export const NODES = ['a', 'b', 'c']
export const HUB_AWAY = { hub: { kind: 'unreachable', message: 'connection refused' } } as const
export const HEALTHY = [
  condition('Ready', 'True', 'AllAgentsUpdated'),
  condition('Admitted', 'True', 'Admitted'),
]

/** One line per finding: severity, reason, where the cause is, and what it affects. */
export function summarize(changes: Partial<FleetSnapshot>): string[] {
  return diagnose(fleet(changes)).map(({ severity, reason, object, affected }) =>
    [
      severity,
      reason,
      object.kind,
      ...affected.map((effect) => `> ${effect.object.name} ${effect.reason}`),
    ].join(' '),
  )
}

export function inRound(
  failures: Record<string, string>,
  round: Partial<RoundState> = {},
): Partial<Observation> {
  const participants = NODES.map((node) =>
    aParticipant(node, { failureReason: failures[node] ?? '', failureMessage: `report of ${node}` }),
  )
  return {
    hub: aHubState({ current: aRoundState(round), participants }),
    pods: NODES.map((node) => aPod(node)),
  }
}

export const all = (reason: string): Record<string, string> =>
  Object.fromEntries(NODES.map((node) => [node, reason]))
export const short = (attempt: number, received = 0): Partial<RoundState> => ({
  phase: Phase.SHORT,
  attempt,
  received,
  closedUnixMs: T0 + 9000,
})
