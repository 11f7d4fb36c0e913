// Finds what a campaign leaves open and the previous release would decide differently, or require. Pure.
import { getEffectiveSpec } from '#crds/federated-round/effective.ts'
import { getReportedQuorum } from '#crds/federated-round/quorum.ts'
import { getContainerTrainer, publishesModel } from '#crds/federated-round/spec-access.ts'
import { listDefaulted } from '#crds/federated-round/training.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { hasEnded } from '#operator/runtime/views.ts'
import type { Obstacle } from './obstacles.ts'
import { hasOldDefaults } from '#crds/federated-round/old-defaults.ts'

export function listOpenSettings(campaign: FederatedRoundResource): Obstacle[] {
  if (hasOldDefaults(campaign)) return []
  const { metadata, spec } = campaign
  const place = { kind: 'FederatedRound', namespace: metadata.namespace, name: metadata.name }
  const remedy = hasEnded(campaign)
    ? 'A retraining would use the older defaults. If an EdgeModel retrains with this campaign, name one that states them. Otherwise no action is needed.'
    : 'It cannot continue with the older defaults. Let it finish, or recreate it with the values in status.settings.'
  const quorum = {
    field: 'spec.completion.minUpdates: not set, and would become 1',
    remedy: hasEnded(campaign) ? remedy : `Set it to ${getReportedQuorum(campaign)}.`,
  }
  return [
    ...(spec.completion.minUpdates === undefined ? [quorum] : []),
    ...listImmutable(campaign).map((field) => ({ field: `spec.${field}`, remedy })),
  ].map((found) => ({ ...place, ...found }))
}

function listImmutable(campaign: FederatedRoundResource): string[] {
  const { spec } = campaign
  if (getContainerTrainer(spec))
    return listDefaulted(spec).map(
      (name) => `training: ${name} is not set, and would replace the trainer's own`,
    )
  const { evaluation, personalization, training } = getEffectiveSpec(campaign)
  return [
    !spec.evaluation.split &&
      evaluation.split !== 'Tail' &&
      'evaluation.split: not set, and would become Tail',
    publishesModel(spec) && !spec.training?.loss && 'training.loss: not set, and would be required',
    training?.gradientClipping &&
      !spec.training?.gradientClipping &&
      'training.gradientClipping: not set, and would be off',
    personalization?.serve !== spec.personalization?.serve &&
      'personalization.serve: not set, and would become Global',
  ].filter((field) => typeof field === 'string')
}
