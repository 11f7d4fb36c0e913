// Campaigns with a container trainer: the hub only describes the model's tensors, and the trainer declares its metrics.
import { getNodesGuarantee } from '#federation/coordinator/plan/protection.ts'
import { getTrainer } from '#federation/coordinator/planned-trainer.ts'
import { findMetric } from '#federation/metrics/settings.ts'
import { listLosses } from '#training/configuration.ts'
import { summarizeMetrics } from '../campaigns/results/summarize-round.ts'
import type { HubType, GetSettings } from './hub-type.ts'
import { mergeParameters } from './merge-parameters.ts'

/** The hub cannot tell whether a container trainer changes its running state, so it warns instead of rejecting. */
const FROZEN_RUNNING_STATE =
  "under a Nodes guarantee, the model's running state (such as BatchNorm statistics) keeps its initial values: keep those layers in evaluation mode, or use GroupNorm"

const getSettings: GetSettings = (plan, { unlearnt }) => ({
  configuration: plan.training.training,
  trainer: { runningState: getTrainer(plan)?.runningState ?? [] },
  unsurveyed: unlearnt,
})

/** The loss is unknown unless the campaign names it. The declared metrics then decide. */
const isClassification: HubType['isClassification'] = (plan) => {
  const { training, metrics = [] } = getTrainer(plan) ?? {}
  if (training?.loss) return listLosses('Classes').some((type) => type === training.loss?.type)
  return metrics.some(({ as }) => findMetric(as)?.appliesTo === 'Classes')
}

export const CONTAINER_TRAINING: HubType = {
  getSettings,
  listWarnings: (plan, { tensors }) =>
    getNodesGuarantee(plan) && tensors.some(({ trainable }) => !trainable) ? [FROZEN_RUNNING_STATE] : [],
  merge: mergeParameters,
  summarize: summarizeMetrics,
  isClassification,
}

export const CONTAINER_EVALUATION: HubType = {
  getSettings: (plan, base) => ({ ...getSettings(plan, base), evaluationOnly: true }),
  summarize: summarizeMetrics,
  isClassification,
}
