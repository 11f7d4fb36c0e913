// Training with the built-in engine.
import { parseQuantity } from '#crds/common/quantity.ts'
import { flattenUnion } from '#crds/common/unions.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getBestMetric, getPodLimit } from '#crds/federated-round/spec-access.ts'
import { getTraining, hasClassWeights } from '#crds/federated-round/training.ts'
import { lowerLearningRate, scaleColumns } from '#crds/problems/campaign/warnings.ts'
import { readStrategyConfiguration } from '#federation/aggregation/configuration.ts'
import { getLocalObjective } from '#federation/aggregation/create-strategy.ts'
import { resolveProtection } from '#federation/privacy/settings-from-spec.ts'
import type { SurveyPlan, TrainingPlan } from '#federation/wire/generated/tributary.ts'
import { withHandover } from '#operator/pods/handover.ts'
import { findDataMismatch } from '../participants/data-mismatch.ts'
import { buildNodeDataset, withCampaignSettings } from '../training-pod/dataset-config.ts'
import { withHistory } from '../training-pod/history.ts'
import type { OperatorEngine, OperatorType, PlanSubject } from './operator-type.ts'
import { TRAINING_TEXTS, buildTrainingPlan } from './training-plan.ts'

/** For every type whose samples come from Tributary's readers. */
export const BUILTIN_ENGINE: OperatorEngine = {
  getDataConfig: withCampaignSettings,
  offerData: (...offer) => ({ dataset: buildNodeDataset(...offer), isReadable: !findDataMismatch(...offer) }),
  completePod: (pod) => pod,
  describeLowMemory: (need, limit) => adviseOnMemory(need, limit, 'a lower training.batchSize'),
}

export const BUILTIN_TRAINING: OperatorType = {
  ...BUILTIN_ENGINE,
  ...TRAINING_TEXTS,
  planWork(subject, revision) {
    const { training, ...limit } = planGraphs(subject, revision)
    const survey = planSurvey(subject)
    return {
      training: { ...training, ...(survey && { survey }) },
      bestBy: getBestMetric(subject.campaign.spec),
      ...limit,
    }
  },
  planSurvey,
  remedies: { ofDivergence: adviseOnRate, ofPoorModel: adviseOnScale },
  completePod: (pod, campaign, target) => withHandover(withHistory(pod, campaign, target), campaign, target),
  describeLowMemory: (need, limit) =>
    adviseOnMemory(need, limit, 'training.memoryLimit or a lower training.batchSize'),
}

function adviseOnRate(subject: PlanSubject): string {
  const { optimizer } = getTraining(subject.campaign.spec)
  return `; ${lowerLearningRate(optimizer.learningRate)}${adviseOnScale(subject)}`
}

function adviseOnScale({ campaign: { spec }, model }: PlanSubject): string {
  const columns = model?.unscaledColumns
  return columns ? `; ${scaleColumns(columns, spec.privacy ? 'Fixed' : 'Standard')}` : ''
}

function adviseOnMemory(need: string, limit: string, fields: string): string {
  return (
    `a training pod needs up to ${need}, plus the rows of a table, but ` +
    `template.resources.limits.memory is ${limit}: raise it and delete the pods, or create the campaign with ${fields}`
  )
}

export function planGraphs(
  subject: PlanSubject,
  revision: number,
): { training: TrainingPlan; podLimitBytes?: number } {
  const { spec } = subject.campaign
  const training = buildTrainingPlan(subject, revision, {
    configuration: buildTrainingConfig(spec, revision),
  })
  // The memory plan must fit this limit. Campaigns on tables have none: another plan would change their bits.
  const { image, audio } = subject.model?.data ?? {}
  const podLimitBytes = (image ?? audio) && getPodLimit(spec)
  return { training, ...(podLimitBytes !== undefined && { podLimitBytes }) }
}

/** Undefined unless needed, so that the plan stays identical to that of older releases. */
function planSurvey({ model, campaign }: PlanSubject): SurveyPlan | undefined {
  const { training, survey } = campaign.spec
  const shape = model?.survey ?? { columns: 0, classes: 0 }
  if (shape.columns === 0 && !shape.labels && !hasClassWeights(training)) return undefined
  return { minimumSamples: survey.minSamples, ...shape }
}

/** Converts the spec to the compiler's training configuration, which has the same defaults. */
export function buildTrainingConfig(spec: FederatedRoundSpec, revision?: number): object {
  const training = getTraining(spec)
  const { optimizer, batchSize, threads, gradientClipping, output, frozenParameters } = training
  const { classWeights = 'Equal' } = training
  const memoryLimit = parseQuantity(training.memoryLimit)
  return {
    loss: spec.training?.loss && flattenUnion(spec.training.loss),
    optimizer: flattenUnion(optimizer),
    batchSize,
    // Omitted for one thread, so that the plan stays identical to that of older releases.
    ...(threads > 1 && { threads }),
    objective: getLocalObjective(readStrategyConfiguration(flattenUnion(spec.aggregation.strategy))),
    ...(classWeights !== 'Equal' && { classWeights }),
    ...(gradientClipping && { gradientClipping }),
    ...(output !== undefined && { output }),
    ...(frozenParameters && { frozen: frozenParameters }),
    ...(training.adapters && { adapters: { ...training.adapters, seed: training.seed } }),
    ...(training.device && { device: training.device }),
    ...(memoryLimit !== undefined && { memoryLimitBytes: Math.max(1, Math.floor(memoryLimit)) }),
    ...buildDpSgdConfig(spec, revision),
  }
}

function buildDpSgdConfig(spec: FederatedRoundSpec, revision: number | undefined): object {
  const guarantee = resolveProtection(spec, revision)?.guarantee
  if (guarantee?.type !== 'Rows') return {}
  return { privacy: { clippingNorm: guarantee.maximumNorm, noiseMultiplier: guarantee.noiseMultiplier } }
}
