// The plan that all engines share, and the texts of all types that train.
import { flattenUnion } from '#crds/common/unions.ts'
import { getRounds, getCampaignType } from '#crds/federated-round/spec-access.ts'
import { getTraining, hasClassWeights, type Split } from '#crds/federated-round/training.ts'
import type { SettingsField } from '#federation/campaign-types.ts'
import type { EvaluationSettings } from '#federation/metrics/settings.ts'
import { resolveProtection } from '#federation/privacy/settings-from-spec.ts'
import type { HoldoutSplit, LocalTraining, TrainingPlan } from '#federation/wire/generated/tributary.ts'
import type { TaskTexts, PlanSubject } from './operator-type.ts'

/** The values are spelled out, so that `tributary check` need not load the protocol. */
export const SPLITS = {
  Tail: 'HOLDOUT_SPLIT_TAIL',
  Random: 'HOLDOUT_SPLIT_RANDOM',
  Stratified: 'HOLDOUT_SPLIT_STRATIFIED',
  // The pod's data set configuration selects the groups, so older hubs and edge controllers need not know them.
  Groups: 'HOLDOUT_SPLIT_RANDOM',
} as const satisfies Record<Split, HoldoutSplit>

export const TRAINING_TEXTS: TaskTexts = {
  phase: 'Training',
  verb: 'train',
  uncountedEffect: 'the model may fail on their data although its metrics are good',
  describeCompletion: (_done, spec) => `all ${getRounds(spec)} rounds are done`,
}

/** What an engine adds to the plan. */
export interface EnginePlan {
  /** What is compiled into the graphs. */
  readonly configuration: object
  readonly settings?: Partial<Pick<LocalTraining, SettingsField>>
}

export function buildTrainingPlan(subject: PlanSubject, revision: number, engine: EnginePlan): TrainingPlan {
  const { spec } = subject.campaign
  const { optimizer, epochs, seed, schedule } = getTraining(spec)
  const { upload, download } = spec.transfer
  return {
    training: JSON.stringify(engine.configuration),
    local: {
      epochs,
      learningRate: optimizer.learningRate,
      seed,
      holdoutFraction: getCampaignType(spec).hasUpdates ? spec.evaluation.holdoutFraction : 1,
      holdoutSplit: SPLITS[spec.evaluation.split],
      evaluation: JSON.stringify(buildEvaluationSettings(subject)),
      ...engine.settings,
    },
    schedule: JSON.stringify({ ...flattenUnion(schedule), warmupRounds: schedule.warmupRounds }),
    strategy: JSON.stringify(flattenUnion(spec.aggregation.strategy)),
    transfer: JSON.stringify({
      upload: { ...upload, codec: flattenUnion(upload.codec) },
      download,
      protection: resolveProtection(spec, revision),
    }),
    ...(spec.personalization && { personalization: JSON.stringify(flattenUnion(spec.personalization)) }),
  }
}

function buildEvaluationSettings({ campaign: { spec }, model }: PlanSubject): EvaluationSettings {
  const { evaluation, until, survey, training } = spec
  const stores = training?.storeClassWeights === true && hasClassWeights(training)
  const also = [...(until ? [until.metric] : []), ...(stores ? ['auc'] : [])]
  return {
    ...(evaluation.metrics && { metrics: evaluation.metrics }),
    ...(also.length > 0 && { also }),
    ...(stores && { storesClassWeights: true }),
    minimumSamples: survey.minSamples,
    ...(model?.anomalyQuantile !== undefined && { anomalyQuantile: model.anomalyQuantile }),
  }
}
