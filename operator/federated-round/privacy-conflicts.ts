// What a campaign's privacy settings rule out in its EdgeModel and its data set, which its own validation cannot see.
// The hub and the pods check the same again; here it fails early, with a remedy. Pure.
import type { FileDataset } from '#crds/device-profile/readings.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { serializeProtection } from '#federation/privacy/settings.ts'
import {
  findUnreachableEpsilon,
  isProtected,
  resolveProtection,
} from '#federation/privacy/settings-from-spec.ts'
import { findUnitConflict, PROTECT_GROUPS, type ProtectedUnit } from '#federation/privacy/unit-conflicts.ts'
import { getRevision } from './revision.ts'
import type { ModelView, Observation } from './types.ts'

/** No edit can repair these conflicts, because privacy and the model's inputs and outputs are immutable. */
export function findModelConflict(
  spec: FederatedRoundSpec,
  { data = {}, survey }: Pick<ModelView, 'data' | 'survey'>,
): string | undefined {
  if (!spec.privacy || !getCampaignType(spec).usesReaders) return undefined
  const unit = getProtectedUnit(spec)
  const problem = checkSurvey(survey) ?? checkAnomalies(data) ?? (unit && checkRows(unit, data))
  return problem && `EdgeModel ${spec.modelRef?.name ?? ''} ${problem}`
}

export function findDatasetConflict(spec: FederatedRoundSpec, dataset: FileDataset): string | undefined {
  const unit = getProtectedUnit(spec)
  if (!unit) return undefined
  if (dataset.reread !== 'EachRound') {
    const conflict = findUnitConflict(unit, dataset)
    return conflict && `data set ${dataset.name} ${conflict}`
  }
  const remedy = dataset.collected ? 'export the readings to a file' : 'remove reread'
  return `data set ${dataset.name} changes between rounds, so a row could be both trained on and evaluated, which guarantee type Rows does not cover: ${remedy}, or use type Nodes`
}

/** Why no plan of this campaign may be built. */
export function findSettingsConflict({ campaign: { spec }, hub }: Observation): string | undefined {
  if (!isProtected(spec)) return undefined
  const revision = getRevision({ hub })
  const unreachable = findUnreachableEpsilon(spec, revision)
  if (unreachable !== undefined) return unreachable
  const running = hub.kind === 'known' ? hub.state.protection : undefined
  if (running === undefined || running === serializeProtection(resolveProtection(spec, revision) ?? {}))
    return undefined
  // During an upgrade, the new schema can be installed while an operator that ignores the new fields still runs.
  return 'an operator of another release started this campaign without the clipping and privacy settings of its spec, so its rounds and versions do not have them: recreate the FederatedRound'
}

const getProtectedUnit = ({ privacy }: FederatedRoundSpec): ProtectedUnit | undefined =>
  privacy?.guarantee?.rows

function checkRows(unit: ProtectedUnit, data: NonNullable<ModelView['data']>): string | undefined {
  if (data.later)
    return 'has outputs[0].later, which guarantee type Rows does not cover: store each label with its sample, or use type Nodes'
  if (unit.groupBy) return undefined
  if (data.window?.everySeconds)
    return `has inputs[].window.everySeconds, with which one row decides whether the next is used: ${PROTECT_GROUPS}, or create an EdgeModel without window`
  return checkSharedRows(data)
}

function checkSurvey(survey: ModelView['survey']): string | undefined {
  const reason = "which needs a survey of the nodes' data that privacy withholds"
  if (survey?.columns)
    return `has an input column with scale Standard or missing Mean, ${reason}: create one with fixed scales and fill values`
  return survey?.labels
    ? `has an output with scale Standard, ${reason}: create one with a fixed scale`
    : undefined
}

function checkAnomalies({ unlabeled }: NonNullable<ModelView['data']>): string | undefined {
  return unlabeled
    ? "has outputs[0].reconstruct, whose anomaly threshold needs the nodes' scores that privacy withholds: train it without privacy"
    : undefined
}

function checkSharedRows({ window, inputs, ahead }: NonNullable<ModelView['data']>): string | undefined {
  const longest = inputs?.findIndex((input) => input.window?.rows === window?.rows) ?? 0
  const fields = {
    [`inputs[${longest}].window`]: (window?.rows ?? 1) > 1,
    'outputs[0].ahead': ahead,
  }
  const [field] = Object.entries(fields).find(([, value]) => value) ?? []
  return (
    field &&
    `has ${field}, so a row can be part of several samples, but guarantee type Rows protects one sample: ${PROTECT_GROUPS}, store each sample as one row, or use type Nodes`
  )
}
