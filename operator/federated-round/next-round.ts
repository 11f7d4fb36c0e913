// Plans a campaign's next round or attempt, and counts the nodes that are available for it. Pure.
import { getRounds, isTrainingSpec } from '#crds/federated-round/spec-access.ts'
import type { ParticipantState, RoundPlan } from '#federation/wire/generated/tributary.ts'
import { listTrainingNodes, sampleParticipants } from './participants/participants.ts'
import { getPool, getUsableNodes } from './participants/pool.ts'
import { isBuffered } from './plan.ts'
import { findLastDoneRound, findRoundBelowQuorum } from './progress.ts'
import type { Observation } from './types.ts'

export function planNextRound(observed: Observation): RoundPlan {
  const failed = findRoundBelowQuorum(observed)
  const round = failed?.round ?? (findLastDoneRound(observed)?.round ?? 0) + 1
  const attempt = (failed?.attempt ?? 0) + 1
  const { minUpdates, deadlineSeconds } = observed.campaign.spec.completion
  const usable = getUsableNodes(observed)
  // A node may still be training for the failed attempt, but that does not guarantee it a place in the retry.
  const isRepeated = failed !== undefined && !isBuffered(observed.campaign.spec)
  const training = isRepeated ? [] : listTrainingNodes(usable, getParticipantStates(observed))
  const keep = [...new Set([...listCarriedNodes(observed), ...training])]
  const participants = sampleParticipants(observed.campaign, usable, { round, attempt, keep })
  return {
    round,
    attempt,
    participants,
    minimumUpdates: minUpdates,
    deadlineSeconds,
    rounds: getRounds(observed.campaign.spec),
    population: Math.max(getPool(observed).length, participants.length),
  }
}

/** Checks whether enough nodes can train. Nodes in `kept` always count toward the quorum. */
export function countNodes(
  observed: Observation,
  kept: string[] = [],
): { isEnough: boolean; message: string } {
  const { minUpdates } = observed.campaign.spec.completion
  const usable = getUsableNodes(observed)
  const extra = new Set(kept)
  for (const { node } of usable) extra.delete(node.name)
  const verb = isTrainingSpec(observed.campaign.spec) ? 'train' : 'take part'
  return {
    isEnough: usable.length + extra.size >= minUpdates,
    message: `${usable.length} of ${getPool(observed).length} matching nodes can ${verb}, a round needs ${minUpdates}`,
  }
}

/** Lists nodes whose update carries over to the next attempt or, with FedBuff, to the next round. */
export function listCarriedNodes(observed: Observation): string[] {
  const failed = findRoundBelowQuorum(observed)
  const carriesOver = ({ round, updateAccepted, countsNext }: ParticipantState): boolean =>
    failed ? round === failed.round && updateAccepted : countsNext
  return getParticipantStates(observed)
    .filter(carriesOver)
    .map(({ node }) => node)
}

export function getParticipantStates({ hub }: Observation): ParticipantState[] {
  return hub.kind === 'known' ? hub.state.participants : []
}
