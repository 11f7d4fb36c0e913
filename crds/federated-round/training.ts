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

const Loss = z
  .object({ type: typeEnum(LOSSES).describe(describeTypes(LOSSES)), ...memberSchemas(LOSSES) })
  .meta(validations(...memberRules(LOSSES)))
  .describe('Loss function, averaged over the samples of a batch. Required unless trainer.type is Container.')

const Optimizer = z
  .object({
    type: typeEnum(OPTIMIZERS)
      .default('SGD')
      .describe(
        `SGD, Adam (Kingma and Ba 2015), AdamW (Loshchilov and Hutter 2019), Adagrad (Duchi et al. 2011) and RMSProp follow torch.optim; ${describeTypes(OPTIMIZERS)}`,
      ),
    learningRate: z.number().gt(0).max(1000).default(0.01).describe('Step size.'),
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
    'Per-round multiplier of optimizer.learningRate. Cosine and Linear end at the last of spec.rounds. A round keeps the rate that it started with.',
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
      .default(1)
      .describe(
        "Passes over a node's training samples per round. Under a Rows guarantee, one pass is 1 / samplingRate steps or, if minRows is set instead, minRows samples.",
      ),
    classWeights: z
      .enum(['Equal', 'Balanced', 'SquareRoot'])
      .optional()
      .describe(
        "Sample weighting. Balanced gives every class the same total weight, so that rare classes are learned too. SquareRoot uses the square roots of those weights, which costs less accuracy. The EdgeModel's outputs must declare the classes; nodes report class counts before the first round. Default: Equal.",
      ),
    storeClassWeights: z
      .boolean()
      .optional()
      .describe(
        "If true, each version's metadata has a weight per class that says how much classWeights have inflated its scores. tributary predict, the charts of a simulation and twins use these weights to show real probabilities. The hub measures the weights on the held-out samples, so nodes also send score histograms, as they do for auc. The predicted class and an agent's scores stay the same. The weights reveal the share of each class.",
      ),
    augmentation: Augmentation.optional(),
    gradientClipping: z
      .object(GradientClipping.shape)
      .describe('Clips the gradient of each step.')
      .optional(),
    output: z
      .string()
      .min(1)
      .max(512)
      .optional()
      .describe(
        'Model output to train and evaluate; optional if there is only one. Parameters used only by other outputs are unchanged, and published versions keep all outputs. With loss.type Model, it names the prediction that the metrics are computed from.',
      ),
    frozenParameters: z
      .array(z.string().min(1).max(256))
      .min(1)
      .max(256)
      .meta({ 'x-kubernetes-list-type': 'set' })
      .optional()
      .describe(
        'Parameters that are not trained: initializer names, framework names, or patterns with * as a wildcard, such as body.* for a layer.',
      ),
    adapters: z
      .object(ADAPTER_FIELDS)
      .describe(
        'Fine-tunes a large model by training and transferring only small adapters. Nodes download the base weights once; published versions have the adapters merged in.',
      )
      .optional(),
    memoryLimit: Quantity.optional().describe(
      'Memory limit for training, excluding the samples and the process itself, such as 64Mi. To meet it, the compiler may run one step per call, recompute activations or split the batch. A model that cannot fit is rejected.',
    ),
    batchSize: z
      .int()
      .min(1)
      .max(65536)
      .default(32)
      .describe(
        'Samples per optimizer step. With privacy.guarantee.rows.samplingRate, each step divides its summed gradients by this number, so set it to samplingRate times the training samples (or groups) of an average node.',
      ),
    threads: z
      .int()
      .min(1)
      .max(64)
      .default(1)
      .describe(
        'CPU threads per training pod; template.resources should request as many CPUs. If a step is long enough, threads split the batch. They parallelize individual operators instead, which gains less, if gradientClipping is set, if memory is short, or if a model for tables trains BatchNormalization. The same thread count gives bit-identical results on the same kind of processor; x64 and ARM64 round differently.',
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
        'Seed for all randomness in the campaign: participants, shuffling, dropout and the Random split.',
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
    'Local training settings. Required to train with the built-in engine. A container trainer receives loss, optimizer, the scheduled learning rate, epochs, batchSize and seed. Task Evaluation may set loss, output, batchSize, threads and seed. Immutable.',
  )

export const hasClassWeights = (training: z.output<typeof Training> | undefined): boolean =>
  (training?.classWeights ?? 'Equal') !== 'Equal'

/** The probabilities are real all the same, so this is no error. */
export function trainingWarnings(training: z.output<typeof Training> | undefined): string[] {
  return training?.storeClassWeights && !hasClassWeights(training)
    ? ['spec.training.storeClassWeights: it has no effect without classWeights; remove it']
    : []
}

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
      .enum(['Tail', 'Random', 'Stratified', 'Groups'])
      .default('Tail')
      .describe(
        'Tail: hold out the last rows (the newest, if there is a time column), as time series require. Random: hold out rows drawn with the seed. Stratified: like Random, with the same fraction of each class; needs one class label per sample, and no windows or reread. Groups: hold out whole groups of the data set, such as patients, drawn with the seed; needs groupBy, and no reread.',
      ),
    metrics: z
      .array(MetricName)
      .min(1)
      .max(16)
      .meta({ 'x-kubernetes-list-type': 'set' })
      .optional()
      .describe(
        'Metrics to compute; docs/kinds/federatedround.md#metrics defines them. until.metric is always added. Default: all that suit the model, except auc and averagePrecision. With a container trainer, these metrics are computed from the statistics that the trainer sends. Nodes forward those statistics only if this field is set.',
      ),
    deadlineSeconds: seconds(1, 86400)
      .default(120)
      .describe('Seconds that a round waits for evaluations after merging. Later evaluations do not count.'),
  })
  .prefault({})
  .describe(
    'Federated evaluation: each node evaluates the merged model on its local held-out samples. Immutable.',
  )
