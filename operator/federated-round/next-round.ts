// Plans a campaign's next round or attempt. Pure.
import { getRounds } from '#crds/federated-round/spec-access.ts'
import type { RoundPlan } from '#federation/wire/generated/tributary.ts'
import { compareNames, listTrainingNodes } from './participants/participants.ts'
import { getPool, getUsableNodes } from './participants/pool.ts'
import { isBuffered } from './plan.ts'
import { assessNodes } from './planner/exclusions.ts'
import { planProbes } from './planner/probes.ts'
import { selectParticipants } from './planner/select.ts'
import {
  findLastDoneRound,
  findRoundBelowQuorum,
  getParticipantStates,
  listCarriedNodes,
} from './progress.ts'
import type { Observation } from './types.ts'
import { getRoundQuorum } from './settings.ts'

export function planNextRound(observed: Observation): RoundPlan {
  const { spec } = observed.campaign
  const failed = findRoundBelowQuorum(observed)
  const round = failed?.round ?? (findLastDoneRound(observed)?.round ?? 0) + 1
  const attempt = (failed?.attempt ?? 0) + 1
  const { deadlineSeconds } = spec.completion
  // A node may still be training for the failed attempt, but that does not guarantee it a place in the retry.
  const isRepeated = failed !== undefined && !isBuffered(spec)
  const keep = [
    ...new Set([...listCarriedNodes(observed), ...(isRepeated ? [] : listStillTraining(observed))]),
  ]
  const drawn = selectParticipants(observed, { round, attempt, keep })
  const selected = [...new Set([...drawn, ...listGroupMembers(observed)])]
  const probing = planProbes(observed, { round, attempt }, selected)
  const participants = [...selected, ...(probing?.nodes ?? [])].sort(compareNames)
  const { overProvision, perRound } = spec.participants
  return {
    round,
    attempt,
    participants,
    minimumUpdates: getRoundQuorum(observed),
    deadlineSeconds,
    rounds: getRounds(spec),
    population: Math.max(getPool(observed).length, participants.length),
    ...(overProvision !== undefined && { enoughUpdates: perRound }),
    ...(probing && { probing }),
  }
}

/**
 * The hub waits for the members of an open group, so they need pods. They take no place from other nodes, because the
 * group may never end.
 */
function listGroupMembers(observed: Observation): string[] {
  const members = new Set(findRoundBelowQuorum(observed)?.masking?.openMembers)
  if (members.size === 0) return []
  return getUsableNodes(observed).flatMap(({ node }) => (members.has(node.name) ? [node.name] : []))
}

/** A node that has begun may finish although its own download has used up its allowance. */
export function listStillTraining(observed: Observation): string[] {
  const { excluded } = assessNodes(observed)
  return listTrainingNodes(getUsableNodes(observed), getParticipantStates(observed)).filter((node) =>
    [undefined, 'DataAllowanceUsed'].includes(excluded.get(node)?.reason),
  )
}
