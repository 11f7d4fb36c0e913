// Decides which versions spec.revisionHistoryLimit prunes.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { getEvaluatedVersion } from '#federation/coordinator/plan/task.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { Model } from '../models/stored-model.ts'

/** Returns the versions beyond the limit that nothing needs, oldest first. */
export function selectPrunable(model: Model, campaigns: readonly Campaign[]): VersionRecord[] {
  const { revisionHistoryLimit: limit } = model.plan
  // A restored volume may have an outdated limit, pin or rollout.
  if (limit === undefined || model.isFrozen || model.mayBeOutdated || model.deleted.signal.aborted) return []
  const beyondLimit = model.versions.slice(0, -(limit + 1))
  if (beyondLimit.length === 0) return []
  const needed = new Set([
    model.base?.version,
    ...listOnNodes(model),
    ...(model.rollout?.neededVersions ?? []),
    ...(model.exportQueue?.pendingVersions ?? []),
    ...campaigns.flatMap((campaign) => listNeededByCampaign(model, campaign)),
  ])
  return beyondLimit.filter(({ version }) => !needed.has(version))
}

/** Includes offline and held nodes, by their last report. */
function listOnNodes({ plan, agents }: Model): (number | undefined)[] {
  return plan.servingNodes.flatMap((node) => {
    const { record, details } = agents.of(node)
    return [record?.version, record?.lastLoaded?.version, details?.preparedVersion]
  })
}

/** A campaign's newest version is the base of its next quantized delta. */
function listNeededByCampaign(model: Model, { uid, plan, start }: Campaign): (number | undefined)[] {
  if (plan.modelUid !== model.plan.uid || plan.finished) return []
  return [start?.baseVersion, getEvaluatedVersion(plan), model.findNewestVersion(uid)?.version]
}
