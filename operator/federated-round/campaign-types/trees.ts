// Boosted trees. The plan's training configuration carries only the loss and the class weights.
import { getBestMetric, getRounds, getTrees } from '#crds/federated-round/spec-access.ts'
import { TreeSettings } from '#federation/trees/settings.ts'
import type { SurveyPlan } from '#federation/wire/generated/tributary.ts'
import { withHistory } from '../training-pod/history.ts'
import { BUILTIN_ENGINE, buildTrainingConfig } from './builtin.ts'
import type { OperatorType, PlanSubject } from './operator-type.ts'
import { buildTrainingPlan, TRAINING_TEXTS } from './training-plan.ts'

export const TREE_TRAINING: OperatorType = {
  ...BUILTIN_ENGINE,
  ...TRAINING_TEXTS,
  planWork(subject, revision) {
    const { spec } = subject.campaign
    const training = buildTrainingPlan(subject, revision, {
      configuration: buildTrainingConfig(spec, revision),
      settings: { trees: JSON.stringify(buildSettings(subject)) },
    })
    return { training: { ...training, survey: planSurvey(subject) }, bestBy: getBestMetric(spec) }
  },
  planSurvey,
  remedies: { ofDivergence: adviseOnRate, ofPoorModel: adviseOnLeaves },
  completePod: withHistory,
  describeCompletion: (_done, spec) => `all ${getRounds(spec)} rounds are done, and each added a tree`,
}

function adviseOnRate({ campaign }: PlanSubject): string {
  return `; spec.trainer.trees.learningRate is ${getTrees(campaign.spec)?.learningRate ?? 0}: try half of it`
}

/** Trees need no scaled columns, but they stay constant if no split leaves enough rows on both sides. */
function adviseOnLeaves({ campaign }: PlanSubject): string {
  const rows = getTrees(campaign.spec)?.minLeafRows ?? 0
  return `; a split needs ${2 * rows} rows: if the nodes have few, lower spec.trainer.trees.minLeafRows`
}

/** Masking is a protection, and not among these settings. */
function buildSettings({ model, campaign }: PlanSubject): TreeSettings {
  const { histograms: _histograms, minMembers: _minMembers, ...fields } = getTrees(campaign.spec) ?? {}
  return TreeSettings.parse({ ...fields, ...(model?.substitutes && { substitutes: model.substitutes }) })
}

/** The means and deviations place the grid of each column, and give the gradients of numbers their unit. */
function planSurvey({ model, campaign: { spec } }: PlanSubject): SurveyPlan {
  return {
    minimumSamples: spec.survey.minSamples,
    columns: model?.columnCount ?? 0,
    classes: model?.survey?.classes ?? 0,
    ...(spec.training?.loss?.type === 'MeanSquaredError' && { labels: 1 }),
  }
}
