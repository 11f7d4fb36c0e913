// The user's training configuration. Everything here is compiled into the training step graph. Settings that may change
// between rounds (learning rate, epochs, seed) are passed to the trainer instead.
import * as z from 'zod'

import { choiceSchema, type Row, type ChoiceTable, listTypes } from './choice.ts'
import { ModelError } from './errors.ts'

const valueName = z.string().min(1).max(512)

/** Supported losses. compiler/step/losses.ts builds their graphs. */
export const LOSSES = {
  SoftmaxCrossEntropy: {
    meaning: 'one integer class per sample; the model outputs logits or their Softmax',
    parameters: {},
    activation: 'Softmax',
  },
  BinaryCrossEntropy: {
    meaning: 'labels 0 or 1; the model outputs logits or their Sigmoid',
    parameters: {},
    activation: 'Sigmoid',
  },
  MeanSquaredError: { meaning: 'float labels with the shape of the output', parameters: {} },
  Huber: {
    meaning: 'float labels with the shape of the output',
    parameters: {
      delta: z.number().gt(0).max(1e6).default(1).describe('Residual above which the loss is linear.'),
    },
  },
  Model: {
    meaning: 'the model outputs its own loss per sample; labels, if any, are further inputs',
    parameters: {
      output: valueName
        .optional()
        .describe('The output with one loss per sample. Default: the output named loss, or the only output.'),
      labels: z
        .array(valueName)
        .max(16)
        .meta({ 'x-kubernetes-list-type': 'atomic' })
        .optional()
        .describe(
          "Names of the model's inputs that receive the labels, in the order of the label columns. Default: the inputs that only the loss uses.",
        ),
    },
  },
} as const satisfies Readonly<Record<string, LossRow>>

interface LossRow extends Row {
  /** The activation that turns this loss's logits into probabilities. Only classification losses have one. */
  readonly activation?: 'Softmax' | 'Sigmoid'
}

export const Loss = choiceSchema(LOSSES)
export type Loss = z.infer<typeof Loss>

export const getLossActivation = ({ type }: Pick<Loss, 'type'>): LossRow['activation'] =>
  (LOSSES[type] as LossRow).activation

/** Lists the classification losses ('Classes') or the regression losses ('Numbers'). Model is in neither. */
export const listLosses = (what: 'Classes' | 'Numbers'): Loss['type'][] =>
  listTypes(LOSSES).filter(
    (type) => type !== 'Model' && (getLossActivation({ type }) !== undefined) === (what === 'Classes'),
  )

const decay = (value: number, what: string) => z.number().min(0).lt(1).default(value).describe(what)
const beta1 = decay(0.9, 'Decay of the first moment.')
const beta2 = decay(0.999, 'Decay of the second moment.')
const epsilon = (value: number) =>
  z.number().gt(0).max(1).default(value).describe('Added to the denominator.')
const weightDecay = z.number().min(0).max(1).default(0).describe('L2 penalty added to the gradient.')
const initialAccumulator = (value: number, what: string) =>
  z.number().min(0).max(1e6).default(value).describe(what)

/** Update rules and defaults follow torch.optim. Yogi follows Zaheer et al. (2018). */
export const OPTIMIZERS = {
  SGD: {
    parameters: {
      momentum: decay(0, 'Momentum; 0 is plain SGD.'),
      nesterov: z.boolean().default(false).describe('Enables Nesterov momentum.'),
      weightDecay,
    },
    rule: {
      cel: '!self.nesterov || self.momentum > 0.0',
      holds: ({ momentum, nesterov }: { momentum: number; nesterov: boolean }) => !nesterov || momentum > 0,
      message: 'nesterov needs a momentum above 0',
      field: 'nesterov',
    },
  },
  Adam: { parameters: { beta1, beta2, epsilon: epsilon(1e-8), weightDecay } },
  AdamW: {
    parameters: {
      beta1,
      beta2,
      epsilon: epsilon(1e-8),
      weightDecay: z
        .number()
        .min(0)
        .max(1)
        .default(0.01)
        .describe('Decoupled: each step multiplies a parameter by 1 - learningRate * weightDecay.'),
    },
  },
  Adagrad: {
    parameters: {
      epsilon: epsilon(1e-10),
      initialAccumulator: initialAccumulator(0, 'Initial value of the sum of squared gradients.'),
      weightDecay,
    },
  },
  RMSProp: {
    parameters: {
      alpha: decay(0.99, 'Decay of the moving average of squared gradients.'),
      epsilon: epsilon(1e-8),
      momentum: decay(0, 'Momentum.'),
      centered: z
        .boolean()
        .default(false)
        .describe('Divides by the standard deviation of the gradient, not by its root mean square.'),
      weightDecay,
    },
  },
  Yogi: {
    meaning: 'Zaheer et al. 2018',
    parameters: {
      beta1,
      beta2,
      epsilon: epsilon(1e-3),
      initialAccumulator: initialAccumulator(1e-6, 'Initial value of the second moment.'),
      weightDecay,
    },
  },
} as const satisfies ChoiceTable

export const Optimizer = choiceSchema(OPTIMIZERS)
export type Optimizer = z.infer<typeof Optimizer>

/** Per-node personalization methods, implemented in compiler/personalization.ts. */
export const PERSONALIZATIONS = {
  LocalParameters: {
    meaning: 'some parameters stay on each node and are not merged (FedPer, FedBN)',
    parameters: {
      names: z
        .array(z.string().min(1).max(256))
        .min(1)
        .max(256)
        .meta({ uniqueItems: true })
        .describe(
          "The parameters that stay on each node. Each entry is the name of an ONNX initializer, a parameter's name in your framework, or a pattern with * as a wildcard, such as head.* for a layer. Running statistics may be listed too. Every entry must match something in the model, and at least one trainable parameter must remain shared.",
        ),
    },
  },
  Ditto: {
    meaning: 'each node also trains a personal model that is regularized toward the global model',
    parameters: {
      lambda: z
        .number()
        .gt(0)
        .max(1e6)
        .describe(
          "Regularization strength: the personal model's penalty is lambda / 2 times its squared distance from the global model.",
        ),
    },
  },
} as const satisfies ChoiceTable

export const Personalization = choiceSchema(PERSONALIZATIONS)
export type Personalization = z.infer<typeof Personalization>

/** The device to train on. With Auto, each node benchmarks its CPU and GPU and picks the faster one. */
export const Device = z.enum(['CPU', 'GPU', 'Auto'])
export type Device = z.infer<typeof Device>

export const Threads = z.int().min(1).max(64)

/** Where the optimizer runs. Host (host-step.ts) passes over memory only once, but needs one graph call per step. */
export const Update = z.enum(['Graph', 'Host'])

/** The local objective: the plain loss, or the loss plus a term added by a federated strategy. */
export const Objective = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('Plain') }),
  /** FedProx. The reference is the received global model. Ditto's personal model uses this with mu = lambda. */
  z.strictObject({ type: z.literal('Proximal'), mu: z.number().positive() }),
  z.strictObject({ type: z.literal('Scaffold') }),
  z.strictObject({ type: z.literal('FedDyn'), alpha: z.number().positive() }),
])
export type Objective = z.infer<typeof Objective>

/** The largest maximum turns clipping off, so that a user can decline a default and its cost. */
const NO_CLIPPING = 1e9

/** Applies to the gradient of the whole objective, including the strategy's term. */
export const GradientClipping = z.strictObject({
  type: z
    .enum(['Norm', 'Value'])
    .describe('Norm: rescales all gradients by their global norm. Value: clamps each element.'),
  maximum: z
    .number()
    .gt(0)
    .max(NO_CLIPPING)
    .describe('Maximum norm, or maximum absolute value of an element.'),
})
export type GradientClipping = z.infer<typeof GradientClipping>

/** DP-SGD: the norm that clips each sample's gradient, and the noise relative to it. See compiler/privacy.ts. */
export const Privacy = z.strictObject({
  clippingNorm: z.number().positive(),
  noiseMultiplier: z.number().min(0),
})
export type Privacy = z.infer<typeof Privacy>

export const ClassWeights = z.array(z.number().positive()).min(2).max(1024)

const patterns = z.array(z.string().min(1).max(256)).min(1).max(256).meta({ 'x-kubernetes-list-type': 'set' })

/** User-facing adapter settings, implemented in compiler/adapters/. */
export const ADAPTER_FIELDS = {
  type: z.enum(['LoRA']).describe('LoRA: adds the product of two low-rank matrices to a frozen weight.'),
  rank: z
    .int()
    .min(1)
    .max(256)
    .default(8)
    .describe('Rank of the adapter matrices. Update size grows with the rank.'),
  alpha: z
    .number()
    .gt(0)
    .max(1e6)
    .optional()
    .describe('The product of the adapter matrices is scaled by alpha / rank. Default: rank.'),
  targets: patterns
    .optional()
    .describe(
      'Weights that get an adapter: names, or patterns in which * matches any characters, such as *.query.*. Default: all weights of MatMul, Gemm and 1×1 Conv.',
    ),
  alsoTrain: patterns
    .optional()
    .describe(
      'Parameters that are trained in full, such as classifier.* for a new last layer. They get no adapter.',
    ),
  baseWeights: z
    .enum(['Float32', 'Int8'])
    .default('Float32')
    .describe(
      'Precision in which nodes download and store the frozen matrices. Int8 needs a quarter of the bytes. Published versions keep the exact weights.',
    ),
}

const Adapters = z.strictObject({ ...ADAPTER_FIELDS, seed: z.int().min(0).default(0) })
export type Adapters = z.infer<typeof Adapters>

const batchSize = z.int().min(1).max(65_536)

const fields = z.strictObject({
  loss: Loss,
  optimizer: Optimizer,
  objective: Objective.default({ type: 'Plain' }),
  gradientClipping: GradientClipping.optional(),
  privacy: Privacy.optional(),
  batchSize,
  /** Batch size of the evaluation graph. Defaults to the training batch size. */
  evaluationBatchSize: batchSize.optional(),
  /** Maximum steps per run of the training graph. The default depends on the estimated step cost. */
  stepsPerCall: z.int().min(1).max(1024).optional(),
  /** The default depends on the estimated step cost. Host requires one step per call. */
  update: Update.optional(),
  /** Maximum CPU threads for training. The compiler decides how to split the work. */
  threads: Threads.default(1),
  /** Training memory limit. Excludes samples and the process's base memory. A model that cannot fit is rejected. */
  memoryLimitBytes: z.int().min(1).optional(),
  /** The model output to train. Optional if the model has only one. With loss Model: the output for metrics. */
  output: valueName.optional(),
  /** Loss weight per class. Before compiling, replace a scheme's name with weights computed from the class counts. */
  classWeights: z.union([z.enum(['Balanced', 'SquareRoot']), ClassWeights]).optional(),
  /** Initializers that are not trained: exact names, or patterns in which `*` matches any characters. */
  frozen: z.array(z.string().min(1).max(256)).max(256).optional(),
  /** Whether frozen layers at the input become a graph of their own. Default: if the input is an image or audio. */
  cutBackbone: z.boolean().optional(),
  /** Whether to use lockstep shards and the forms for large images, which round differently. Same default. */
  fasterForms: z.boolean().optional(),
  adapters: Adapters.optional(),
  /** Any value other than CPU also compiles a training step for GPUs. */
  device: Device.optional(),
})

export const TrainingConfiguration = fields
  .refine(({ adapters, frozen = [] }) => !adapters || frozen.length === 0, {
    path: ['frozen'],
    error: 'adapters freeze everything but adapters.alsoTrain: leave frozen out',
  })
  .refine(({ objective, optimizer }) => objective.type !== 'Scaffold' || optimizer.type === 'SGD', {
    path: ['optimizer', 'type'],
    error: 'objective Scaffold needs optimizer SGD: its control variates are means of gradients',
  })
  .refine(({ update, stepsPerCall = 1 }) => update !== 'Host' || stepsPerCall === 1, {
    path: ['stepsPerCall'],
    error: 'update Host needs stepsPerCall 1: the host takes a step after each call',
  })
export type TrainingConfiguration = z.infer<typeof TrainingConfiguration>
/** The configuration before defaults are applied. */
export type TrainingConfigurationInput = z.input<typeof TrainingConfiguration>

export function readConfiguration(value: unknown): TrainingConfiguration {
  const result = TrainingConfiguration.safeParse(value)
  if (!result.success) throw new ModelError(`training configuration: ${z.prettifyError(result.error)}`)
  const { gradientClipping, ...unclipped } = result.data
  return gradientClipping?.maximum === NO_CLIPPING ? unclipped : result.data
}
