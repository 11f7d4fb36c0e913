// spec.trainer of a FederatedRound, and the rules for the fields that a container trainer would not receive.
import * as z from 'zod'
import { STRATEGIES } from '#federation/aggregation/configuration.ts'
import { TRAINER_NAMES } from '#federation/campaign-types.ts'
import { METRIC_NAMES } from '#federation/metrics/settings.ts'
import {
  DEFAULT_RUNNING_STATE,
  DEFAULT_START_TIMEOUT_SECONDS,
  MAX_DECLARED_METRICS,
  MAX_METRIC_NAME_LENGTH,
  MAX_REPORTED_NAME_LENGTH,
  METRIC_NAME,
} from '#federation/trainer/settings.ts'
import { ResourceRequirements } from '../common/kubernetes.ts'
import { celList, patternString, rule, seconds, validations, type Rule } from '../common/rules.ts'
import { memberRequiresType, typeRequiresMember } from '../common/unions.ts'
import { Trees } from './trees.ts'
import { IS_DEFAULT } from './training.ts'

export const AnyMetricName = patternString(
  METRIC_NAME,
  MAX_METRIC_NAME_LENGTH,
  'a metric name: a letter, then letters, digits, _, ., /, @ and -',
)

/** CEL: `test` holds for the name under which the declared metric `m` is shown. */
const isShown = (m: string, test: string): string =>
  `((has(${m}.reportAs) && ${m}.reportAs ${test}) || (!has(${m}.reportAs) && ${m}.name ${test}))`

/** CEL: the trainer declares a metric `m` that is shown as `name` and meets the condition. */
export const declaresMetric = (name: string, condition = 'true'): string =>
  `self.trainer.container.metrics.exists(m, ${isShown('m', `== ${name}`)} && ${condition})`

const TrainerMetric = z
  .object({
    name: z
      .string()
      .min(1)
      .max(MAX_REPORTED_NAME_LENGTH)
      .describe(
        'The name under which the trainer reports the metric, such as eval_acc. If the name has spaces or brackets, also set reportAs.',
      ),
    reportAs: AnyMetricName.optional().describe(
      'The name under which Tributary shows the metric in the status and in published versions. Use this name in until.metric too. Choose a built-in name, such as accuracy, or your own. Several entries may have the same reportAs: for example, both train_loss and eval_loss can be shown as loss. If one report has both values, Tributary uses the one that comes first in `metrics`. Default: the value of `name`.',
    ),
    scale: z
      .number()
      .gt(0)
      .max(1e12)
      .optional()
      .describe('Multiplies the reported value: 0.01 turns a percentage into a fraction. Default: 1.'),
    better: z
      .enum(['Higher', 'Lower'])
      .optional()
      .describe(
        'Whether higher or lower values are better. Required if until.metric names this metric, unless it is a built-in metric such as accuracy.',
      ),
  })
  .meta(
    validations(
      rule(
        `has(self.reportAs) || (size(self.name) <= ${MAX_METRIC_NAME_LENGTH} && self.name.matches(r'${METRIC_NAME.source}'))`,
        `cannot be shown as it is: set reportAs to a letter, then at most ${MAX_METRIC_NAME_LENGTH - 1} letters, digits, _, ., /, @ and -`,
        { fieldPath: '.name', value: 'self.name' },
      ),
      rule(
        `!has(self.better) || !${isShown('self', `in ${celList(METRIC_NAMES)}`)}`,
        "Tributary's own metrics already have a direction: remove better",
        { fieldPath: '.better' },
      ),
    ),
  )

const ContainerTrainer = z
  .object({
    image: patternString(
      /^[A-Za-z0-9][A-Za-z0-9._:/@-]*$/,
      512,
      'an image reference, such as registry.example/trainer:1.4',
    ).describe("Container image. The Helm chart's trainers.allowed must list it for this namespace."),
    imagePullPolicy: z
      .enum(['Always', 'IfNotPresent', 'Never'])
      .default('IfNotPresent')
      .describe('When the kubelet pulls the image. With Always, the trainer cannot restart while offline.'),
    command: z
      .array(z.string().max(4096))
      .min(1)
      .max(64)
      .meta({ 'x-kubernetes-list-type': 'atomic' })
      .optional()
      .describe(
        "Program and arguments, run without a shell or variable expansion. The Helm chart's trainers.allowed must permit them. Default: the image's entrypoint and arguments.",
      ),
    config: z
      .record(z.string().max(128), z.string().max(4096))
      .meta({ maxProperties: 64 })
      .optional()
      .describe('Settings that the trainer receives with each task. Values are strings, so quote numbers.'),
    metrics: z
      .array(TrainerMetric)
      .max(MAX_DECLARED_METRICS)
      .meta({ 'x-kubernetes-list-type': 'atomic' })
      .default([{ name: 'loss' }])
      .describe("The trainer's metrics that may leave the nodes; no others are forwarded. Default: loss."),
    runningState: z
      .array(z.string().min(1).max(256))
      .max(64)
      .meta({ 'x-kubernetes-list-type': 'atomic' })
      .default(DEFAULT_RUNNING_STATE)
      .describe(
        `Names of tensors that hold running statistics, with * as a wildcard. The hub only averages these tensors, without compression or a server optimizer. Tensors that the model's file marks as buffers need not be listed. Default: ${DEFAULT_RUNNING_STATE.join(' and ')}.`,
      ),
    startTimeoutSeconds: seconds(1, 86400)
      .default(DEFAULT_START_TIMEOUT_SECONDS)
      .describe(
        "Seconds that a node waits for the trainer to start and ask for its next task. After that, the node fails the round. Raise the value if your trainer loads slowly. The wait is capped at 80% of the round's deadline.",
      ),
    taskTimeoutSeconds: seconds(1, 2_000_000)
      .optional()
      .describe(
        "Seconds that the trainer may work without sending progress or a result. After that, the node fails the round, and the training pod is replaced. Default: 1.5 times the round's deadline, or 10 times the deadline if late updates count.",
      ),
    resources: ResourceRequirements.prefault({
      requests: { cpu: '250m', memory: '256Mi' },
      limits: { memory: '2Gi' },
    }).describe(
      "Resources of the trainer's container, such as a GPU. The default requests 250m CPU and 256Mi of memory, and limits memory to 2Gi. Your value replaces the whole default, so include a memory limit. For Tributary's own container, use template.resources.",
    ),
    supplementalGroups: z
      .array(z.int().min(1).max(2147483647))
      .min(1)
      .max(16)
      .meta({ 'x-kubernetes-list-type': 'set' })
      .optional()
      .describe(
        "Extra group IDs of the pod, such as 44 (video) on a Jetson. The Helm chart's trainers.allowed must permit them.",
      ),
  })
  .describe('Settings for type Container.')
export type ContainerTrainer = z.output<typeof ContainerTrainer>

export const Trainer = z
  .object({
    type: z
      .enum(TRAINER_NAMES)
      .default('Builtin')
      .describe(
        "Builtin: Tributary compiles and trains the ONNX model. Container: your own program trains, in a second container of each training pod. Trees: Tributary grows gradient-boosted trees on a table. The trees take only their inputs and output from the EdgeModel's file.",
      ),
    container: ContainerTrainer.optional(),
    trees: Trees.optional(),
  })
  .meta(validations(...memberRequiresType('Container', 'Trees'), ...typeRequiresMember('Container')))
  .describe('What trains and evaluates on the nodes. If unset, the built-in engine. Immutable.')

/** CEL: the campaign has a container trainer. */
export const USES_CONTAINER = '(has(self.trainer) && has(self.trainer.container))'

/** CEL: the start of a rule that applies only to container trainers. */
export const IS_BUILTIN = '!has(self.trainer) || !has(self.trainer.container)'

const unset = (field: string): string => `!has(self.training) || !has(self.training.${field})`
const IN_THE_TRAINER = 'do this in the trainer, and pass settings in trainer.container.config'

/** The API server fills in defaults before it runs rules, so a field with a default may only keep that value. */
const NOT_RECEIVED: readonly (readonly [field: string, isUnset: string, remedy: string])[] = [
  ...[
    'classWeights',
    'storeClassWeights',
    'augmentation',
    'gradientClipping',
    'output',
    'frozenParameters',
    'adapters',
  ].map((field) => [`training.${field}`, unset(field), IN_THE_TRAINER] as const),
  ['training.memoryLimit', unset('memoryLimit'), 'set trainer.container.resources'],
  ['training.device', unset('device'), 'request a GPU in trainer.container.resources'],
  ['training.threads', '!has(self.training) || self.training.threads == 1', IN_THE_TRAINER],
  ['personalization', '!has(self.personalization)', "keep personal parameters in the trainer's local state"],
  ['evaluation.holdoutFraction', 'self.evaluation.holdoutFraction == 0.2', 'it holds out samples itself'],
  ['evaluation.split', IS_DEFAULT.split, 'it holds out samples itself'],
]

const HAS_RATE = 'has(self.training) && has(self.training.optimizer.learningRate)'

const COMPILED_STRATEGIES = Object.entries(STRATEGIES).flatMap(([type, row]) => (row.objective ? [type] : []))

export const trainerRules: Rule[] = [
  ...NOT_RECEIVED.map(([field, isUnset, remedy]) =>
    rule(
      `${IS_BUILTIN} || (${isUnset})`,
      `a container trainer does not receive ${field}: remove it; ${remedy}`,
      {
        fieldPath: `.${field}`,
      },
    ),
  ),
  rule(
    `${IS_BUILTIN} || !(self.aggregation.strategy.type in ${celList(COMPILED_STRATEGIES)})`,
    'this strategy changes the local objective in the compiled graph, which a container trainer does not run: use one that only merges, such as FedAvg, and add any proximal term in the trainer',
    { fieldPath: '.aggregation.strategy.type', value: 'self.aggregation.strategy.type' },
  ),
  rule(
    `${IS_BUILTIN} || !has(self.task) || self.task.type != 'Statistics'`,
    'task.type Statistics reads the data set itself and runs no trainer: remove trainer',
    { fieldPath: '.trainer' },
  ),
  rule(
    `${IS_BUILTIN} || !has(self.training) || ${HAS_RATE} || (self.training.schedule.type == 'Constant' && self.training.schedule.warmupRounds == 0)`,
    "a schedule cannot change a trainer's own learning rate: set training.optimizer.learningRate",
    { fieldPath: '.training.schedule' },
  ),
  rule(
    `${IS_BUILTIN} || self.aggregation.strategy.type != 'QFedAvg' || (${HAS_RATE} && ${declaresMetric("'loss'")})`,
    "QFedAvg needs the trainer's learning rate and loss: set training.optimizer.learningRate, and declare a metric that is reported as loss",
    { fieldPath: '.aggregation.strategy.type' },
  ),
]
