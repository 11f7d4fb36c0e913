// Decides which version a model's destinations should have, and their pointers name. Pure.
import type { CheckedModelPlan } from '#federation/coordinator/plan/plan.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { ModelRollout } from '../rollout/target.ts'

export interface RolledOutModel {
  readonly plan: CheckedModelPlan
  readonly versions: readonly VersionRecord[]
  /** The pinned or stable version; without a rollout, the latest. */
  readonly base: VersionRecord | undefined
  readonly rollout: Pick<ModelRollout, 'isPinnedOrRejected' | 'state'> | undefined
  readonly isFrozen: boolean
  readonly mayBeOutdated: boolean
}

/**
 * Going forward waits for the condition RolledOut. Going back must not: the condition stays False after a rollback, and
 * for as long as any agent is behind. Returns undefined if the destinations must stay as they are, above all while the
 * hub's volume may be an old backup.
 */
export function findCurrentVersion(model: RolledOutModel): VersionRecord | undefined {
  const { plan, versions, base, rollout } = model
  if (model.isFrozen || model.mayBeOutdated) return undefined
  const rolledOut = plan.publishing?.rolledOut ?? 0
  if (base && (base.version <= rolledOut || isRolledBackTo(base, rollout?.state))) return base
  return rollout?.isPinnedOrRejected(rolledOut)
    ? undefined
    : versions.find(({ version }) => version === rolledOut)
}

/** The plan may then never name the version, as after the loss of the hub's volume. */
function isRolledBackTo({ version }: VersionRecord, state: ModelRollout['state']): boolean {
  return state?.stable === version && state.refused.some((rejected) => rejected > version)
}

/**
 * Keeps the previous `rolledOut` if the new plan has none. In a large fleet, some agent is always briefly out of date.
 * Without this rule, the plan would be rewritten each time an agent lags.
 */
export function withLastRolledOut(plan: CheckedModelPlan, before: CheckedModelPlan): CheckedModelPlan {
  const { publishing } = plan
  if (publishing?.rolledOut !== 0 || !before.publishing) return plan
  return { ...plan, publishing: { ...publishing, rolledOut: before.publishing.rolledOut } }
}
