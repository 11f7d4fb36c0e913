/* Validates references between manifests. Unlike on a cluster, a missing object cannot appear later. */
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { type EffectiveSpec, findUndecided } from '#crds/federated-round/effective.ts'
import { publishesModel } from '#crds/federated-round/spec-access.ts'
import type { PrivacyBudgetSpec } from '#crds/privacy-budget/privacy-budget.ts'
import { suggestNames } from '#util/text/close-matches.ts'
import { hasLabels } from '#operator/federated-round/participants/profile-errors.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import { toDataProfile } from '#operator/runtime/views.ts'
import { type Finding, inField, locate } from './finding.ts'
import { listRoles } from './roles.ts'

export interface CampaignManifests {
  readonly profiles: readonly (KubeObject & { spec: DeviceProfileSpec })[]
  readonly models: readonly (KubeObject & { spec: EdgeModelSpec })[]
  readonly rounds: readonly (KubeObject & { spec: EffectiveSpec })[]
}

interface Parts extends CampaignManifests {
  readonly budgets?: readonly (KubeObject & { spec: PrivacyBudgetSpec })[]
}

/** With `serve`, accepts a folder that only serves models and has no campaign. */
export function validateReferences(
  folder: string,
  { profiles, models, rounds, budgets = [] }: Parts,
  serve: boolean,
): Finding[] {
  if (rounds.length === 0) {
    const toError = (more: string): Finding[] => [
      { file: folder, message: `no FederatedRound found, so there is nothing to train${more}` },
    ]
    if (!models.some(({ spec }) => spec.serving))
      return toError(serve ? ', and no EdgeModel has spec.serving, so there is nothing to serve' : '')
    if (!serve) return toError('; use `tributary run --serve` to serve the models without training')
  }
  return [
    ...validateCampaignRefs(folder, { profiles, models, rounds }),
    ...validateRetrainingRefs(folder, { models, rounds }),
    ...budgets.flatMap((budget) => validateBudgetRef(folder, budget, profiles)),
  ]
}

/** A budget with a misspelled data set would limit nothing. */
function validateBudgetRef(
  folder: string,
  budget: NonNullable<Parts['budgets']>[number],
  profiles: Parts['profiles'],
): Finding[] {
  const { metadata, spec } = budget
  const datasets = profiles
    .filter((profile) => profile.metadata.namespace === metadata.namespace)
    .flatMap((profile) => profile.spec.datasets.map(({ name }) => name))
  if (datasets.includes(spec.dataset)) return []
  const text = `no DeviceProfile in ${folder} has data set ${JSON.stringify(spec.dataset)}; ${formatAvailable(spec.dataset, datasets)}`
  return [inField(budget, 'spec.dataset', text)]
}

function validateRetrainingRefs(
  folder: string,
  { models, rounds }: Pick<Parts, 'models' | 'rounds'>,
): Finding[] {
  return models.flatMap((model) => {
    const { metadata, spec } = model
    const name = spec.retraining?.federatedRoundRef.name
    const campaignNames = rounds
      .filter((round) => round.metadata.namespace === metadata.namespace)
      .filter((round) => publishesModel(round.spec) && round.spec.modelRef.name === metadata.name)
      .map((round) => round.metadata.name)
    if (name === undefined || campaignNames.includes(name)) return []
    const text = `no FederatedRound ${JSON.stringify(name)} in ${folder} trains this model; ${formatAvailable(name, campaignNames)}`
    return [inField(model, 'spec.retraining.federatedRoundRef.name', text)]
  })
}

export function validateCampaignRefs(folder: string, { profiles, models, rounds }: Parts): Finding[] {
  const findings = rounds.flatMap(listRoles).flatMap((round) => {
    const { metadata, spec, fields } = round
    const inNamespace = <Object extends KubeObject>(objects: readonly Object[]): Object[] =>
      objects.filter((object) => object.metadata.namespace === metadata.namespace)
    const toError = (field: string, text: string): Finding => inField(round, field, text)
    const missing = (kind: string, name: string, available: readonly KubeObject[]): string =>
      `${kind} ${JSON.stringify(name)} not found in ${folder}; ${formatAvailable(
        name,
        available.map((object) => object.metadata.name),
      )}`

    const errors: Finding[] = []
    const named = inNamespace(models).map(({ metadata: { name } }) => name)
    if (spec.modelRef && !named.includes(spec.modelRef.name))
      errors.push(
        toError('spec.modelRef.name', missing('EdgeModel', spec.modelRef.name, inNamespace(models))),
      )
    const wanted = spec.participants.profiles
    const known = inNamespace(profiles).filter((profile) => wanted.includes(profile.metadata.name))
    for (const name of wanted) {
      if (!known.some((profile) => profile.metadata.name === name))
        errors.push(toError(fields.profiles, missing('DeviceProfile', name, inNamespace(profiles))))
    }
    const datasets = known.flatMap((profile) => profile.spec.datasets.map(({ name }) => name))
    if (errors.length === 0 && !datasets.includes(spec.dataset)) {
      const text = `none of its profiles has data set ${JSON.stringify(spec.dataset)}; ${formatAvailable(spec.dataset, datasets)}`
      errors.push(toError(fields.dataset, text))
    }
    const model = inNamespace(models).find((object) => object.metadata.name === spec.modelRef?.name)
    const source = model?.spec.outputs?.[0]?.later?.dataset
    const files = known.map((profile) => toDataProfile(profile))
    if (errors.length === 0 && source !== undefined && !hasLabels(files, spec.dataset, source)) {
      const text = `labels come from data set ${JSON.stringify(source)}; one profile must define both data sets`
      errors.push(toError(fields.dataset, text))
    }
    return errors
  })
  if (findings.length === 0) return rounds.flatMap(validateLoss)
  // Both roles name the model.
  return [...new Map(findings.map((finding) => [JSON.stringify(finding), finding])).values()]
}

function validateLoss(round: Parts['rounds'][number]): Finding[] {
  const message = findUndecided(round.spec)
  return message === undefined ? [] : [locate(round, 'spec.training.loss', message)]
}

/** Rejects a suspended campaign: a local run cannot resume it and would wait forever. */
export function validateNotSuspended(round: Parts['rounds'][number]): Finding[] {
  const text = 'true would prevent training; remove the field'
  return round.spec.suspend ? [inField(round, 'spec.suspend', text)] : []
}

const formatAvailable = (wanted: string, names: readonly string[]): string =>
  names.length === 0
    ? 'available: none'
    : `available: ${names.map((name) => JSON.stringify(name)).join(', ')}${suggestNames(wanted, names)}`
