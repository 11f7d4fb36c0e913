// The hub's steps for campaigns that do not train.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { getEvaluatedVersion } from '#federation/coordinator/plan/task.ts'
import type { CampaignFailureRecord } from '#federation/coordinator/store/records.ts'
import type { BaseVersion } from './survey-phase.ts'

/** @param found the version that the plan names, or the served version if the hub lacks it */
export function validateVersion(
  { plan }: Pick<Campaign, 'plan'>,
  found: Pick<BaseVersion, 'version'>,
): CampaignFailureRecord | undefined {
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
