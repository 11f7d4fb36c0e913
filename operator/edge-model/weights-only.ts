// Reports the settings that need predictions if the model is a safetensors file, which agents only deliver. The format
// is detected from the file, so the API server cannot reject them. Pure.
import type { EdgeModelSpec, EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import { modelProblem } from '#crds/problems/problems.ts'
import { getWeightsPath, isWeightsOnly, ModelFormat } from '#federation/artifact/model-format.ts'
import type { RolloutState } from '#federation/wire/generated/tributary.ts'
import type { ConditionInput, ConditionState } from '../runtime/conditions.ts'
import type { Observation } from './types.ts'

type ModelView = Pick<Observation, 'model' | 'hub'>

/** Uses the last status while the hub is unreachable or has no version. */
export function hasWeightsOnly({ model, hub }: ModelView): boolean {
  return isWeightsOnly(hub.kind === 'known' && hub.state.versions.length > 0 ? hub.state : model.status)
}

export function buildFormatStatus(observed: ModelView): Pick<EdgeModelStatus, 'format' | 'nodePath'> {
  if (!hasWeightsOnly(observed)) return {}
  const { model } = observed
  return { format: ModelFormat.value, ...(model.spec.serving && { nodePath: getWeightsPath(model) }) }
}

export function needsPredictions(status: ConditionState['status'], consequence: string): ConditionState {
  return { status, ...modelProblem('NoPredictions', consequence) }
}

/** The condition is omitted unless such a setting is used. It never affects Ready. */
export function buildSettingsConditions(observed: ModelView): ConditionInput[] {
  const fields = hasWeightsOnly(observed) ? listPredictionFields(observed.model.spec) : []
  if (fields.length === 0) return []
  const consequence = `these fields cannot work: ${fields.join(', ')}; remove them`
  return [{ type: 'SettingsSupported', ...needsPredictions('False', consequence) }]
}

function listPredictionFields({ serving, rollout, retraining }: EdgeModelSpec): string[] {
  const shadows = rollout?.steps.flatMap(({ shadowPercent }, step) =>
    shadowPercent > 0 ? `spec.rollout.steps[${step}].shadowPercent` : [],
  )
  return [
    serving?.threads === undefined ? [] : 'spec.serving.threads',
    rollout?.gates?.length ? 'spec.rollout.gates' : [],
    shadows ?? [],
    retraining?.drift ? 'spec.retraining.drift' : [],
  ].flat()
}

/** A gate that cannot be measured blocks its step. Skipping it would roll out a version that the user wanted checked. */
export function evaluateBlockedStep(
  observed: ModelView,
  { reason, candidate, gates, message }: RolloutState,
): ConditionState | undefined {
  const isWaiting = reason === 'Measuring' || reason === 'ProgressDeadlineExceeded'
  if (!isWaiting || gates.length === 0 || !hasWeightsOnly(observed)) return undefined
  const remedy = `remove spec.rollout.gates, or promote version ${candidate}`
  return needsPredictions('False', `no gate can pass: ${remedy}; ${message}`)
}
