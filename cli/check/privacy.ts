// Reports what the operator would say about the privacy settings of the campaigns, given the other checked objects.
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { withFiles } from '#crds/device-profile/readings.ts'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { PrivacyBudgetSpec } from '#crds/privacy-budget/privacy-budget.ts'
import { findMinRowsInSpec } from '#federation/privacy/min-rows.ts'
import { findUnreachableEpsilon } from '#federation/privacy/settings-from-spec.ts'
import type { Manifest } from '#local/folder/campaign-folder.ts'
import { type Finding, locate } from '#local/folder/finding.ts'
import { formatWarning } from '#local/folder/manifests.ts'
import { findDatasetConflict, findModelConflict } from '#operator/federated-round/privacy-conflicts.ts'
import { checkChangingGroups, checkReleasedMetric } from '#operator/federated-round/privacy-warnings.ts'
import { getModelDataConfig, getSurveyShape } from '#operator/federated-round/training-pod/dataset-config.ts'
import { listBudgetConflicts } from './budgets.ts'
import { type Checked, listOfKind } from './checked.ts'
import { type Neighbors, resolveRound } from '#local/folder/resolve-round.ts'

export function checkPrivacy(valid: readonly Checked[]): string[] {
  return listOfKind<FederatedRoundSpec>(valid, 'FederatedRound').flatMap((campaign) =>
    [checkReleasedMetric(campaign.spec) ?? [], checkChangingGroups(campaign.spec) ?? []]
      .flat()
      .map((message) => formatWarning(campaign, message)),
  )
}

/** The schema accepts minRows for the sake of backups, but no cluster runs it, so it is an error and not a blocker. */
export function findMinRowsErrors(checked: Checked): Finding[] {
  return listOfKind<FederatedRoundSpec>([checked], 'FederatedRound').flatMap((campaign) => {
    const message = findMinRowsInSpec(campaign.spec)
    return message === undefined ? [] : [locate(campaign, 'spec.privacy.guarantee.rows.minRows', message)]
  })
}

/** For objects outside a complete campaign folder, where the operator's decision cannot be asked. */
export function findPrivacyBlockers(valid: readonly Checked[]): Finding[] {
  const neighbors = listNeighbors(valid)
  const budgets = listOfKind<PrivacyBudgetSpec>(valid, 'PrivacyBudget')
  return listOfKind<FederatedRoundSpec>(valid, 'FederatedRound').flatMap((campaign) =>
    [...listPrivacyConflicts(campaign, neighbors), ...listBudgetConflicts(campaign, budgets)].map(
      (conflict) => locate(campaign, 'spec.privacy', `the campaign would not start: ${conflict}`),
    ),
  )
}

const listNeighbors = (valid: readonly Checked[]): Neighbors => ({
  models: listOfKind<EdgeModelSpec>(valid, 'EdgeModel'),
  profiles: listOfKind<DeviceProfileSpec>(valid, 'DeviceProfile'),
})

export function listPrivacyConflicts(campaign: Manifest<FederatedRoundSpec>, neighbors: Neighbors): string[] {
  const { spec } = resolveRound(campaign, neighbors)
  if (!spec.privacy) return []
  const minRows = findMinRowsInSpec(spec)
  if (minRows !== undefined) return [minRows]
  const { model, datasets } = findInputs(campaign, neighbors)
  const ofProfiles = datasets.map((dataset) => {
    const conflict = findDatasetConflict(spec, dataset)
    return conflict && `DeviceProfile ${dataset.profile}: ${conflict}`
  })
  return [findUnreachableEpsilon(spec), model && findModelConflict(spec, model), ...ofProfiles].filter(
    (conflict) => conflict !== undefined,
  )
}

/** Finds the campaign's model, and its data set in each profile. */
function findInputs({ metadata, spec }: Manifest<FederatedRoundSpec>, { models, profiles }: Neighbors) {
  const { namespace = 'default' } = metadata
  const find = <Spec>(all: readonly Manifest<Spec>[], name: string | undefined) =>
    all.find((each) => (each.metadata.namespace ?? 'default') === namespace && each.metadata.name === name)
      ?.spec
  const model = find(models, spec.modelRef?.name)
  return {
    model: model && { data: getModelDataConfig(model), survey: getSurveyShape(model) },
    datasets: spec.participants.profiles.flatMap((name) => {
      const profile = find(profiles, name)
      const { datasets = [] } = profile ? withFiles({ namespace, name, spec: profile }) : {}
      return datasets.filter((each) => each.name === spec.dataset).map((each) => ({ ...each, profile: name }))
    }),
  }
}
