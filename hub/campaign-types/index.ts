import { type CampaignTypeName, type TypedPlan, getPlanType } from '#federation/campaign-types.ts'
import type { CompileSettings } from '#federation/coordinator/compiler.ts'
import { type CheckedCampaignPlan, parseTraining } from '#federation/coordinator/plan/plan.ts'
import type { Statistics } from '#federation/survey/aggregator.ts'
import { BUILTIN_TRAINING } from './builtin.ts'
import { CONTAINER_TRAINING, CONTAINER_EVALUATION } from './container.ts'
import { EVALUATION } from './evaluation.ts'
import type { HubType, BaseFacts } from './hub-type.ts'
import { STATISTICS } from './statistics.ts'
import { TREE_TRAINING } from './trees.ts'

const HUB_TYPES: Record<CampaignTypeName, HubType> = {
  BuiltinTraining: BUILTIN_TRAINING,
  ContainerTraining: CONTAINER_TRAINING,
  TreeTraining: TREE_TRAINING,
  Evaluation: EVALUATION,
  ContainerEvaluation: CONTAINER_EVALUATION,
  Statistics: STATISTICS,
}

export const getHubType = (plan: TypedPlan): HubType => HUB_TYPES[getPlanType(plan).name]

/** Throws for a type without a model. */
export function getCompileSettings(
  plan: CheckedCampaignPlan,
  base: BaseFacts,
  survey?: Statistics,
): CompileSettings {
  const { name } = getPlanType(plan)
  const { getSettings } = HUB_TYPES[name]
  if (!getSettings) throw new Error(`a campaign of type ${name} has no model`)
  return { ...getSettings(plan, base, survey), type: name }
}

/** The settings with which the base version of a campaign that replaces its model is compiled for evaluation. */
export function getBaseSettings({ training }: CheckedCampaignPlan): CompileSettings {
  const configuration = JSON.stringify({ loss: parseTraining(training).loss })
  return { type: 'Evaluation', evaluationOnly: true, configuration }
}
