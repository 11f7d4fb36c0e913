// The parts of a campaign's plan that depend on its task and its metrics. Pure.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getBestMetric, getTaskType, isTrainingSpec } from '#crds/federated-round/spec-access.ts'
import type { EvaluationSettings } from '#federation/metrics/settings.ts'
import type { CampaignPlan } from '#federation/wire/generated/tributary.ts'
import type { Observation, ModelView } from './types.ts'

export interface PlanSubject {
  campaign: Observation['campaign']
  model: Partial<ModelView> | undefined
}

export function buildTaskPlan(spec: FederatedRoundSpec): Pick<CampaignPlan, 'task' | 'bestBy'> {
  if (isTrainingSpec(spec)) return { bestBy: getBestMetric(spec) }
  const { statistics, evaluation } = spec.task ?? {}
  if (statistics)
    return { task: { kind: { $case: 'statistics', value: { request: JSON.stringify(statistics) } } } }
  return { task: { kind: { $case: 'evaluation', value: { version: evaluation?.version ?? 0 } } } }
}

export function buildEvaluationSettings({ campaign: { spec }, model }: PlanSubject): EvaluationSettings {
  const { evaluation, until, survey } = spec
  return {
    ...(evaluation.metrics && { metrics: evaluation.metrics }),
    ...(until && { also: [until.metric] }),
    minimumSamples: survey.minSamples,
    ...(model?.anomalyQuantile !== undefined && { anomalyQuantile: model.anomalyQuantile }),
  }
}

/** Whether a plan can be built: every task except Statistics needs its EdgeModel. */
export function hasRequiredModel({ campaign, model }: Observation): boolean {
  return model !== undefined || getTaskType(campaign.spec) === 'Statistics'
}
