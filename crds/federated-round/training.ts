// spec.training and spec.evaluation of a FederatedRound. The parameters, defaults and formulas of optimizers and
// schedules come from training/.
import * as z from 'zod'
import { MetricName } from '#federation/metrics/settings.ts'
import { ADAPTER_FIELDS, Device, GradientClipping, LOSSES, OPTIMIZERS } from '#training/configuration.ts'
import { SCHEDULES, warmupRounds } from '#training/runtime/schedule.ts'
import { Quantity } from '../common/kubernetes.ts'
import { describeTypes, memberRules, memberSchemas, typeEnum } from '../common/unions.ts'
import { Augmentation } from './augmentation.ts'
import { rule, seconds, validations } from '../common/rules.ts'
import { TRAINING_DEFAULTS as DEFAULTS } from '#federation/trainer/settings.ts'

const isUnsetOr = (path: string, value: number | string): string =>
  `(!has(self.${path}) || self.${path} == ${value})`

/** CEL, for campaigns that do not use a field. Stored specs may have its default, and so may effective ones. */
export const IS_DEFAULT = {
  optimizer: `self.training.optimizer.type == 'SGD' && ${isUnsetOr('training.optimizer.learningRate', DEFAULTS.learningRate)} && !has(self.training.optimizer.sgd)`,
  epochs: isUnsetOr('training.epochs', DEFAULTS.epochs),
  batchSize: isUnsetOr('training.batchSize', DEFAULTS.batchSize),
  split: isUnsetOr('evaluation.split', "'Tail'"),
}

const Loss = z
  .object({ type: typeEnum(LOSSES).describe(describeTypes(LOSSES)), ...memberSchemas(LOSSES) })
  .meta(validations(...memberRules(LOSSES)))
  .describe(
    "Loss function, averaged over the samples of a batch. Default: SoftmaxCrossEntropy if the EdgeModel's output has classes or below, and MeanSquaredError if it has a scale, reconstruct or holds: Values. For other outputs, a campaign that trains without a container trainer must set it.",
  )

const Optimizer = z
  .object({
    type: typeEnum(OPTIMIZERS)
      .default('SGD')
      .describe(
        `SGD, Adam (Kingma and Ba 2015), AdamW (Loshchilov and Hutter 2019), Adagrad (Duchi et al. 2011) and RMSProp follow torch.optim; ${describeTypes(OPTIMIZERS)}`,
      ),
    learningRate: z
      .number()
      .gt(0)
      .max(1000)
      .optional()
      .describe(`Step size. Default: ${DEFAULTS.learningRate}.`),
    ...memberSchemas(OPTIMIZERS),
  })
  .meta(validations(...memberRules(OPTIMIZERS)))
  .prefault({})
  .describe('Optimizer for local training. Its state is reset each round and never leaves the node.')

const Schedule = z
  .object({
    type: typeEnum(SCHEDULES)
      .default('Constant')
      .describe('Shape of the decay. Cosine follows Loshchilov and Hutter 2017.'),
    warmupRounds,
    ...memberSchemas(SCHEDULES),
  })
  .meta(validations(...memberRules(SCHEDULES)))
  .prefault({})
  .describe(
    'Changes optimizer.learningRate from round to round. Cosine and Linear spread their decay over spec.rounds. The learning rate does not change within a round.',
  )

export const Training = z
  .object({
    loss: Loss.optional(),
    optimizer: Optimizer,
    schedule: Schedule,
    epochs: z
      .int()
      .min(1)
      .max(1000)
      .optional()
      .describe(
        `Number of passes over a node's training samples in each round. With a privacy guarantee of type Rows, one pass is 1 / samplingRate steps. Default: ${DEFAULTS.epochs}.`,
      ),
    classWeights: z
      .enum(['Equal', 'Balanced', 'SquareRoot'])
      .optional()
      .describe(
        "How samples are weighted by their class. Equal (the default): all samples weigh the same. Balanced: every class gets the same total weight, so that rare classes are learned too. SquareRoot: uses the square roots of the Balanced weights, and so loses less overall accuracy. The EdgeModel's outputs must declare the classes. Nodes report their class counts before the first round.",
      ),
    storeClassWeights: z
      .boolean()
      .optional()
      .describe(
        "Training with `classWeights` inflates the scores of rare classes. By default, each version stores a weight per class that measures this inflation, so that its probabilities are real ones. The predicted class does not change. The stored weights reveal each class's share of the data. With false, versions store none. With true, nodes also compute `auc`, and so send histograms of their held-out samples' scores.",
      ),
    augmentation: Augmentation.optional(),
    gradientClipping: z
      .object(GradientClipping.shape)
      .describe(
        'Clips the gradient of each step, so that a few absurd readings cannot spoil the model. A maximum of 1e9 turns it off. Default: Norm 5 for classes and for scaled labels, but none for images, audio, adapters or a Rows guarantee. With SGD and unscaled inputs, the default maximum is at least 0.05 / learningRate.',
      )
      .optional(),
    output: z
      .string()
      .min(1)
      .max(512)
      .optional()
      .describe(
        'The model output to train and evaluate. Optional if the model has only one. Parameters that do not affect this output are not trained. Published versions keep all outputs. With loss.type Model, this field names the output that the metrics are computed from.',
      ),
    frozenParameters: z
      .array(z.string().min(1).max(256))
      .min(1)
      .max(256)
      .meta({ 'x-kubernetes-list-type': 'set' })
      .optional()
      .describe(
        "Parameters that are not trained. Each entry is the name of an ONNX initializer, a parameter's name in your framework, or a pattern with * as a wildcard, such as body.* for a layer.",
      ),
    adapters: z
      .object(ADAPTER_FIELDS)
      .describe(
        'Fine-tunes a large model by training and transferring only small adapters. Nodes download the base weights once; published versions have the adapters merged in.',
      )
      .optional(),
    memoryLimit: Quantity.optional().describe(
      'Memory that training may use, such as 64Mi. The samples and the process itself need memory on top of this. To meet the limit, the hub may compile slower training graphs, for example ones that recompute activations or split the batch. A model that still does not fit is rejected.',
    ),
    batchSize: z
      .int()
      .min(1)
      .max(65536)
      .optional()
      .describe(
        `Samples per optimizer step. With privacy.guarantee.rows.samplingRate, batches vary in size, and each step divides the sum of its gradients by batchSize. In that case, set batchSize to the expected size of a batch: 150 if samplingRate is 0.15 and an average node has 1,000 training samples (or groups). Default: ${DEFAULTS.batchSize}.`,
      ),
    threads: z
      .int()
      .min(1)
      .max(64)
      .default(1)
      .describe(
        'CPU threads per training pod. Request as many CPUs in template.resources. More threads help most if a training step takes a millisecond or more. They help less if gradientClipping is set, if memory is short, or if a model for tables trains BatchNormalization. Results are bit-identical for the same thread count and processor type, but differ between x64 and ARM64.',
      ),
    device: Device.optional().describe(
      'Accelerator to train on. GPU: nodes without a working GPU fail. Auto: each node benchmarks both and uses the faster. Request a GPU with template.resources and template.runtimeClassName. Default: CPU.',
    ),
    seed: z
      .int()
      .min(0)
      .max(2147483647)
      .default(0)
      .describe(
        "Seed for the campaign's random choices: the selection of participants, shuffling, dropout and the Random split.",
      ),
  })
  .meta(
    validations(
      rule(
        '!has(self.adapters) || !has(self.frozenParameters)',
        'adapters freeze everything except adapters.alsoTrain: remove frozenParameters',
        { fieldPath: '.frozenParameters' },
      ),
    ),
  )
  .describe(
    "Settings for training on the nodes. A container trainer receives only loss, optimizer, epochs, batchSize, seed and the round's learning rate. A Flower app or NVFlare client keeps its own value for each that you leave out. With task.type Evaluation, you may set only loss, output, batchSize, threads and seed. Immutable.",
  )

type Written = z.output<typeof Training>
export type FullTraining = Written & {
  optimizer: { learningRate: number }
  epochs: number
  batchSize: number
}

const UNWRITTEN = Training.parse({})

/** Adds the defaults that the API server must not store, because a container trainer has its own. */
export function getTraining({ training = UNWRITTEN }: { training?: Written | undefined }): FullTraining {
  const { optimizer, epochs = DEFAULTS.epochs, batchSize = DEFAULTS.batchSize } = training
  const { type, learningRate = DEFAULTS.learningRate, ...members } = optimizer
  return { ...training, optimizer: { type, learningRate, ...members }, epochs, batchSize }
}

/** The settings for which `getTraining` adds a default. None without spec.training, because a trainer then gets none. */
export function listDefaulted({ training }: { training?: Written | undefined }): string[] {
  const written = training && { ...training, ...training.optimizer }
  return written ? Object.keys(DEFAULTS).filter((name) => !(name in written)) : []
}

export const hasClassWeights = (training: z.output<typeof Training> | undefined): boolean =>
  (training?.classWeights ?? 'Equal') !== 'Equal'

/** storeClassWeights without classWeights does no harm, so it is a warning and not an error. */
export function trainingWarnings(training: z.output<typeof Training> | undefined): string[] {
  return training?.storeClassWeights && !hasClassWeights(training)
    ? ['spec.training.storeClassWeights: it has no effect without classWeights; remove it']
    : []
}

export const SPLITS = ['Tail', 'Random', 'Stratified', 'Groups'] as const
export type Split = (typeof SPLITS)[number]

export const Evaluation = z
  .object({
    holdoutFraction: z
      .number()
      .gt(0)
      .lt(1)
      .default(0.2)
      .describe(
        "Fraction of each node's samples held out from training, to evaluate the merged model after each round.",
      ),
    split: z
      .enum(SPLITS)
      .optional()
      .describe(
        "Which rows are held out. Tail: the last rows, or the newest if there is a time column. Time series need this split. Random: rows drawn with the seed. Stratified: like Random, but the same fraction of each class. Stratified needs one class label per sample. Random and Stratified do not work with windows or forecasts. Groups: whole groups, such as patients, drawn with the seed. Groups needs the data set's groupBy. Default: Tail for times, windows, forecasts and growing data; Groups for other data with groupBy; otherwise Stratified if the EdgeModel lists classes, or Random. With a Rows guarantee, the default is Random. docs/kinds/deviceprofile.md#held-out-samples compares the splits.",
      ),
    metrics: z
      .array(MetricName)
      .min(1)
      .max(16)
      .meta({ 'x-kubernetes-list-type': 'set' })
      .optional()
      .describe(
        'Metrics to compute, in addition to until.metric. docs/kinds/federatedround.md#metrics defines them. Default: all that suit the model, except auc and averagePrecision. With a container trainer, the hub computes these metrics from counts and sums that your trainer must send. Those counts and sums leave the node only if this field is set.',
      ),
    deadlineSeconds: seconds(1, 86400)
      .default(120)
      .describe('Seconds that a round waits for evaluations after merging. Later evaluations do not count.'),
  })
  .prefault({})
  .describe(
    'Federated evaluation: each node evaluates the merged model on its local held-out samples. Immutable.',
  )
