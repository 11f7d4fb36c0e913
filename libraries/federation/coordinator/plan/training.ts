// The training settings of a plan, for each engine.
import { isDeepStrictEqual } from 'node:util'
import * as z from 'zod'
import type { SettingsField } from '#federation/campaign-types.ts'
import { Personalization, TrainingConfiguration } from '#training/configuration.ts'
import { LearningRateSchedule } from '#training/runtime/schedule.ts'
import { STRATEGIES, StrategyConfiguration } from '../../aggregation/configuration.ts'
import { getLocalObjective } from '../../aggregation/create-strategy.ts'
import { TransferConfiguration } from '../../codecs/configuration.ts'
import { TreeSettings } from '../../trees/settings.ts'
import { HoldoutSplit } from '../../wire/generated/tributary.ts'
import { configuration, evaluationSettings, positiveInt } from './fields.ts'
import { byEngine, emptyTraining, MAX_SETTINGS_LENGTH, trainerSettings } from './trainer.ts'

const ENGINE_SETTINGS = {
  trainer: trainerSettings.optional(),
  trees: configuration(TreeSettings, MAX_SETTINGS_LENGTH).optional(),
} satisfies Record<SettingsField, z.ZodType>

const LocalTraining = z.object({
  epochs: positiveInt,
  learningRate: z.number().gt(0),
  seed: z.int().min(0),
  holdoutFraction: z.number().min(0).lt(1),
  holdoutSplit: z.enum([
    HoldoutSplit.UNSPECIFIED,
    HoldoutSplit.TAIL,
    HoldoutSplit.RANDOM,
    HoldoutSplit.STRATIFIED,
  ]),
  evaluation: evaluationSettings,
  ...ENGINE_SETTINGS,
})

const TrainingFields = z.object({
  training: configuration(TrainingConfiguration),
  local: LocalTraining,
  schedule: configuration(LearningRateSchedule),
  strategy: configuration(StrategyConfiguration),
  transfer: configuration(TransferConfiguration),
  personalization: configuration(Personalization).optional(),
  survey: z
    .object({
      minimumSamples: positiveInt,
      columns: z.int().min(0).max(4096),
      classes: z.int().min(0).max(1024),
      labels: z.int().min(0).max(4096).optional(),
    })
    .optional(),
})

const BuiltinTraining = TrainingFields.superRefine((plan, context) => {
  const { objective } = TrainingConfiguration.parse(JSON.parse(plan.training))
  const required = getLocalObjective(StrategyConfiguration.parse(JSON.parse(plan.strategy)))
  if (isDeepStrictEqual(objective, required)) return
  const message = `objective is ${JSON.stringify(objective)}; the strategy needs ${JSON.stringify(required)}`
  context.addIssue({ code: 'custom', path: ['training'], message })
})

const absent = z.undefined('must be absent with a container trainer').optional()

const ContainerTraining = TrainingFields.extend({
  training: emptyTraining,
  personalization: absent,
  survey: absent,
}).superRefine((plan, context) => {
  const strategy = StrategyConfiguration.parse(JSON.parse(plan.strategy))
  if (!STRATEGIES[strategy.type].objective) return
  const message = `${strategy.type} changes the local objective in the compiled graph, which a container trainer does not run`
  context.addIssue({ code: 'custom', path: ['strategy'], message })
})

const TreeTraining = TrainingFields.extend({
  personalization: z.undefined('must be absent with trees').optional(),
}).refine(({ survey }) => survey !== undefined, {
  path: ['survey'],
  error: 'must be set: trees need a survey',
})

export const TrainingPlan = byEngine<'Training', z.infer<typeof TrainingFields>>('Training', {
  Builtin: BuiltinTraining,
  Container: ContainerTraining,
  Trees: TreeTraining,
})
