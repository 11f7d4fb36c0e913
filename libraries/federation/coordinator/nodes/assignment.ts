// Computes a training pod's assignment as a pure function of the campaign. A changed assignment is resent.
import type { Assignment } from '#federation/wire/generated/tributary.ts'
import type { Campaign } from '../campaign/campaign.ts'
import { assignMasking } from '../groups/tasks.ts'
import { findLostUpdates, getSettledRound } from '../placement.ts'
import { confirmProtection } from './protected-pods.ts'
import { getRoundKind } from './round-kinds.ts'
import { idle } from './round-kind.ts'

export function computeAssignment(campaign: Campaign, node: string): Assignment {
  const { kind } = assignWork(campaign, node)
  // Do not ask for lost updates while the pod trains a new one: a round merges only one update per node.
  const rounds = kind?.$case === 'train' || kind?.$case === 'finished' ? [] : findLostUpdates(campaign, node)
  return {
    kind,
    settledRound: getSettledRound(campaign),
    ...confirmProtection(campaign.plan),
    ...assignMasking(campaign, node),
    ...(rounds.length > 0 && { wanted: { rounds } }),
  }
}

/** For a pod that has an obstacle; see outdated-pods.ts. */
export function withholdWork({ plan }: Campaign): Assignment {
  return plan.finished
    ? { kind: { $case: 'finished', value: { reason: plan.finishedReason } } }
    : idle('FailedInThisRound')
}

function assignWork(campaign: Campaign, node: string): Assignment {
  const { plan, failure } = campaign
  if (plan.finished) return { kind: { $case: 'finished', value: { reason: plan.finishedReason } } }
  if (failure) return idle(failure.reason)
  return getRoundKind(plan).assign(campaign, node)
}
