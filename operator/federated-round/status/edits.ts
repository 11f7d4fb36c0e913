// Finds the edits of a spec that have had no effect, and reports them in the condition SpecApplied. Pure.
import { findCondition } from '#crds/common/find-condition.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { campaignProblem, type Problem } from '#crds/problems/problems.ts'
import { buildConditions } from '#operator/runtime/conditions.ts'
import type { PodView } from '#operator/runtime/types.ts'
import { hashControllerSettings, hashFields, hashPodSettings } from '../spec-hashes.ts'
import type { Observation } from '../types.ts'

const TYPE = 'SpecApplied'

/** Whether the pod's settings were edited after its creation. False for a pod without a hash, such as a site's. */
const lacksEdit = ({ deleting, settingsHash }: PodView, wanted: string): boolean =>
  !deleting && (settingsHash ?? wanted) !== wanted

export function checkOutdatedPods({ campaign, pods, edgeControllers }: Observation): Problem | undefined {
  const select = (all: readonly PodView[], hash: string): string[] =>
    all.filter((pod) => lacksEdit(pod, hash)).map(({ name }) => name)
  const names = [
    ...select(pods, hashPodSettings(campaign.spec)),
    ...select(edgeControllers, hashControllerSettings(campaign.spec)),
  ]
  return names.length === 0 ? undefined : campaignProblem('PodsOutdated', names.sort())
}

/**
 * Returns the pods that cannot run and were created before an edit of their settings. The edit is probably meant to fix
 * them, and replacing them loses no work.
 */
export const findRepairablePods = ({ campaign, pods }: Observation): PodView[] =>
  pods.filter((pod) => pod.reason !== '' && lacksEdit(pod, hashPodSettings(campaign.spec)))

/** Warns if a campaign was edited after it ended. To detect that, it keeps hashes of the final spec in the status. */
export function withIgnoredEdits(observed: Observation, status: FederatedRoundStatus): FederatedRoundStatus {
  const { campaign, model, now } = observed
  const { generation, spec, written = spec, name } = campaign
  const current = hashFields(written)
  const { finalSpec: stored = current, observedGeneration = generation } = campaign.status ?? {}
  // A CRD upgrade or a restore can add defaults to the spec. Unlike a user's edit, that does not raise the generation.
  const mayBeEdited = generation > observedGeneration || findCondition(campaign, TYPE) !== undefined
  const finalSpec = mayBeEdited ? stored : current
  const fields = Object.keys({ ...finalSpec, ...current })
    .filter((field) => finalSpec[field] !== current[field])
    .map((field) => `spec.${field}`)
    .sort()
  const problem = campaignProblem(model?.retrainsFrom === name ? 'EditForRetraining' : 'EditIgnored', fields)
  const warnings = fields.length === 0 ? [] : [{ type: TYPE, status: 'False' as const, ...problem }]
  const conditions = [
    ...(status.conditions ?? []).filter(({ type }) => type !== TYPE),
    ...buildConditions(warnings, campaign.status?.conditions, { now, generation }),
  ]
  return { ...status, finalSpec, conditions }
}
