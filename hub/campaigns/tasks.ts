// The hub's steps for campaigns that do not train.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { recordFailure } from '#federation/coordinator/nodes/node-reports.ts'
import { getEvaluatedVersion } from '#federation/coordinator/plan/task.ts'
import type { CampaignFailureRecord } from '#federation/coordinator/store/records.ts'
import type { BaseVersion } from './survey-phase.ts'

/** Fails the nodes whose pods would ignore the task, in every attempt, so that the round does not wait for them. */
export async function failOutdatedPods(campaign: Campaign): Promise<void> {
  const { current, presence, plan } = campaign
  if (!plan.task || !current?.isCollecting()) return
  const message =
    "the training pod's release cannot run Evaluation or Statistics tasks: upgrade the edge image"
  const outdated = current.attempt.participants.filter(
    (node) => presence.get(node).lacksTasks && !current.getFailure(node) && !current.evaluations.has(node),
  )
  for (const node of outdated)
    await recordFailure(campaign, node, { round: current.number, reason: 'TaskNotSupported', message })
}

/** @param found the version that the plan names, or the served version if the hub lacks it */
export function validateVersion({ plan }: Campaign, found: BaseVersion): CampaignFailureRecord | undefined {
  const wanted = getEvaluatedVersion(plan)
  if (wanted === 0 || wanted === found.version) return undefined
  const message =
    `the hub has no version ${wanted} of the model: name a version from the EdgeModel's status, ` +
    `or none to evaluate the served version ${found.version}`
  return { reason: 'VersionNotFound', message }
}

/** A task has nothing to merge and no evaluators to wait for, so its round closes right after this record. */
export async function skipMerge(campaign: Campaign, round: Round, nowMs: number): Promise<void> {
  const result = { parameters: round.attempt.base, state: {}, deltas: [], evaluators: [] }
  await campaign.locked(() =>
    round.save('result', { ...result, mergedMs: nowMs, evaluationDeadlineMs: nowMs }),
  )
}
