// spec.task of a FederatedRound, and the rules for which fields each task requires or rejects.
import * as z from 'zod'
import { type TaskName, TASK_NAMES } from '#federation/campaign-types.ts'
import { memberRequiresType, typeRequiresMember } from '../common/unions.ts'
import { required, rule, validations, type Rule } from '../common/rules.ts'
import { StatisticsTask } from './statistics.ts'
import { IS_DEFAULT } from './training.ts'

const TaskType = z.enum(TASK_NAMES)

const EvaluationTask = z
  .object({
    version: z
      .int()
      .min(1)
      .max(2147483647)
      .optional()
      .describe('The model version to evaluate. Default: the version served when the campaign starts.'),
  })
  .describe('Settings for type Evaluation.')

export const Task = z
  .object({
    type: TaskType.default('Training').describe(
      "Training: trains the EdgeModel. Evaluation: evaluates one version on all of each node's data. Statistics: summarizes columns, without a model. Evaluation and Statistics run one round and never publish.",
    ),
    evaluation: EvaluationTask.optional(),
    statistics: StatisticsTask.optional(),
  })
  .meta(validations(...memberRequiresType('Evaluation', 'Statistics'), ...typeRequiresMember('Statistics')))
  .describe('What the campaign does. If unset, it trains. Immutable.')

const trains = (self: string): string => `!has(${self}.task) || ${self}.task.type == 'Training'`
const isNot = (type: TaskName): string => `!has(self.task) || self.task.type != '${type}'`

/** The API server fills in defaults before it runs rules, so a field with a default may only keep that value. */
type UnusedFields = Readonly<Record<string, string>>

const UNUSED_WITHOUT_TRAINING: UnusedFields = {
  rounds: '!has(self.rounds)',
  until: '!has(self.until)',
  evaluators: '!has(self.evaluators)',
  personalization: '!has(self.personalization)',
  publish: "self.publish in ['OnCompletion', 'Never']",
  lateUpdates: "self.lateUpdates == 'Drop'",
  aggregation: "self.aggregation.strategy.type == 'FedAvg'",
  'aggregation.clipping': '!has(self.aggregation.clipping)',
  'aggregation.maxSamples': '!has(self.aggregation.maxSamples)',
  privacy: '!has(self.privacy)',
  'participants.maxRefusals': '!has(self.participants.maxRefusals)',
  hierarchy: "self.hierarchy.type == 'Flat'",
  'transfer.upload': "self.transfer.upload.codec.type == 'Float32'",
  'transfer.download': "self.transfer.download.type == 'Full'",
  'evaluation.holdoutFraction': 'self.evaluation.holdoutFraction == 0.2',
  'evaluation.split': IS_DEFAULT.split,
  'evaluation.deadlineSeconds': 'self.evaluation.deadlineSeconds == 120',
  'participants.overProvision': '!has(self.participants.overProvision)',
  'participants.selection': '!has(self.participants.selection)',
}

const UNUSED_BY_STATISTICS: UnusedFields = {
  modelRef: '!has(self.modelRef)',
  training: '!has(self.training)',
  survey: 'self.survey.minSamples == 20',
  'evaluation.metrics': '!has(self.evaluation.metrics)',
}

const TRAINING_UNUSED_BY_EVALUATION: UnusedFields = {
  optimizer: IS_DEFAULT.optimizer,
  schedule: "self.training.schedule.type == 'Constant' && self.training.schedule.warmupRounds == 0",
  epochs: IS_DEFAULT.epochs,
  ...Object.fromEntries(
    [
      'classWeights',
      'storeClassWeights',
      'augmentation',
      'gradientClipping',
      'frozenParameters',
      'adapters',
      'memoryLimit',
      'device',
    ].map((field) => [field, `!has(self.training.${field})`]),
  ),
}

function rejectFields(fields: UnusedFields, exempt: string, prefix = ''): Rule[] {
  return Object.entries(fields).map(([field, isUnset]) =>
    rule(`${exempt} || (${isUnset})`, `this task.type does not use ${prefix}${field}: remove it`, {
      fieldPath: `.${prefix}${field}`,
      value: 'self.task.type',
    }),
  )
}

export const taskRules: Rule[] = [
  required('modelRef', `!(${isNot('Statistics')})`, 'only task.type Statistics needs no modelRef'),
  required('rounds', `!(${trains('self')})`, 'a campaign that trains needs rounds'),
  ...rejectFields(UNUSED_WITHOUT_TRAINING, trains('self')),
  ...rejectFields(UNUSED_BY_STATISTICS, isNot('Statistics')),
  ...rejectFields(
    TRAINING_UNUSED_BY_EVALUATION,
    `${isNot('Evaluation')} || !has(self.training)`,
    'training.',
  ),
]
