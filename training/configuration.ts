/*
 * What a person says about how a model is trained. Everything here is compiled into the training-step graph;
 * what may change from round to round (learning rate, epochs, seed) is given to the trainer instead.
 */
import { z } from 'zod'

import { configurationOf, type Row, type Table, typesIn } from './choice.ts'
import { ModelError } from './errors.ts'

/** The losses. Their graphs are in compiler/losses.ts. */
export const LOSSES = {
  SoftmaxCrossEntropy: {
    meaning: 'one integer class a sample, the model gives logits or a Softmax of them',
    parameters: {},
    activation: 'Softmax',
  },
  BinaryCrossEntropy: {
    meaning: 'labels 0 or 1, the model gives logits or a Sigmoid of them',
    parameters: {},
    activation: 'Sigmoid',
  },
  MeanSquaredError: { meaning: 'float labels of the shape of the output', parameters: {} },
  Huber: {
    meaning: 'float labels of the shape of the output',
    parameters: {
      delta: z.number().gt(0).max(1e6).default(1).describe('Residual above which the loss is linear.'),
    },
  },
} as const satisfies Readonly<Record<string, LossRow>>

interface LossRow extends Row {
  /** What makes probabilities of the logits that the loss takes; only losses of classes have one. */
  readonly activation?: 'Softmax' | 'Sigmoid'
}

export const Loss = configurationOf(LOSSES)
export type Loss = z.infer<typeof Loss>

/** Undefined for losses of numbers. */
export const activationOf = ({ type }: Pick<Loss, 'type'>): LossRow['activation'] =>
  (LOSSES[type] as LossRow).activation

/** Losses of classes, or those of numbers. */
export const lossesOf = (what: 'Classes' | 'Numbers'): Loss['type'][] =>
  typesIn(LOSSES).filter((type) => (activationOf({ type }) !== undefined) === (what === 'Classes'))

const decay = (value: number, what: string) => z.number().min(0).lt(1).default(value).describe(what)
const beta1 = decay(0.9, 'Decay of the first moment.')
const beta2 = decay(0.999, 'Decay of the second moment.')
const epsilon = (value: number) =>
  z.number().gt(0).max(1).default(value).describe('Added to the denominator.')
const weightDecay = z.number().min(0).max(1).default(0).describe('L2 penalty added to the gradient.')
const initialAccumulator = (value: number, what: string) =>
  z.number().min(0).max(1e6).default(value).describe(what)

/** The update rules are those of torch.optim, with its defaults; Yogi is that of Zaheer et al. (2018). */
export const OPTIMIZERS = {
  SGD: {
    parameters: {
      momentum: decay(0, 'Momentum; 0 is plain SGD.'),
      nesterov: z.boolean().default(false).describe('Looks one step of the momentum ahead.'),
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
      initialAccumulator: initialAccumulator(0, 'The sum of squares before the first step.'),
      weightDecay,
    },
  },
  RMSProp: {
    parameters: {
      alpha: decay(0.99, 'Decay of the mean of squares.'),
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
      initialAccumulator: initialAccumulator(1e-6, 'The second moment before the first step.'),
      weightDecay,
    },
  },
} as const satisfies Table

export const Optimizer = configurationOf(OPTIMIZERS)
export type Optimizer = z.infer<typeof Optimizer>

/** What belongs to each node alone. compiler/personalization.ts carries it out. */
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
          'Names of initializers or those in the framework, or patterns in which * stands for any characters, such as head.* for a layer. Running statistics may be named too. Each must match; some parameter that learns must be left.',
        ),
    },
  },
  Ditto: {
    meaning: 'each node trains a second model of its own, drawn to the global one',
    parameters: {
      lambda: z
        .number()
        .gt(0)
        .max(1e6)
        .describe(
          "How strongly a node's own model is drawn to the global one: lambda / 2 times the squared distance.",
        ),
    },
  },
} as const satisfies Table

export const Personalization = configurationOf(PERSONALIZATIONS)
export type Personalization = z.infer<typeof Personalization>

/** What computes. Auto: each node tries both, and takes the faster. */
export const Device = z.enum(['CPU', 'GPU', 'Auto'])
export type Device = z.infer<typeof Device>

/** Of one training. */
export const Threads = z.int().min(1).max(64)

/**
 * Who takes the optimiser's step. Graph: the training graph, which gives new parameters. Host: whoever runs it, from the
 * gradients that it gives (host-step.ts); one pass over memory instead of many, for steps that are made one a call.
 */
export const Update = z.enum(['Graph', 'Host'])

/** What a client minimises: the loss alone, or the loss and a term that a federated strategy adds. */
export const Objective = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('Plain') }),
  /** FedProx, with the received global model as the reference; Ditto's personal model, with mu = lambda. */
  z.strictObject({ type: z.literal('Proximal'), mu: z.number().positive() }),
  z.strictObject({ type: z.literal('Scaffold') }),
  z.strictObject({ type: z.literal('FedDyn'), alpha: z.number().positive() }),
])
export type Objective = z.infer<typeof Objective>

/** Of the whole objective's gradient. */
export const GradientClipping = z.strictObject({
  type: z
    .enum(['Norm', 'Value'])
    .describe('Norm: scales the gradient of all parameters together. Value: cuts each element.'),
  maximum: z.number().gt(0).max(1e9).describe('Largest norm, or largest absolute value of an element.'),
})
export type GradientClipping = z.infer<typeof GradientClipping>

/**
 * DP-SGD (Abadi et al., 2016): the gradient of each example is scaled down to a norm of `clippingNorm` at most, and noise
 * of standard deviation noiseMultiplier · clippingNorm is added to every element of their sum. Keeping account of what many
 * steps cost together is up to the user.
 */
export const Privacy = z.strictObject({
  clippingNorm: z.number().positive(),
  noiseMultiplier: z.number().min(0),
})
export type Privacy = z.infer<typeof Privacy>

/** What the samples of a class count in the loss, for each class. */
export const ClassWeights = z.array(z.number().positive()).min(2).max(1024)

const patterns = z.array(z.string().min(1).max(256)).min(1).max(256).meta({ 'x-kubernetes-list-type': 'set' })

/** What a person writes of adapters. The folder adapters/ carries it out. */
export const ADAPTER_FIELDS = {
  type: z.enum(['LoRA']).describe('LoRA: two thin matrices beside a weight, whose product is added to it.'),
  rank: z.int().min(1).max(256).default(8).describe('Width of the thin matrices. Updates grow with it.'),
  alpha: z
    .number()
    .gt(0)
    .max(1e6)
    .optional()
    .describe('Their product counts alpha / rank times. Default: rank.'),
  targets: patterns
    .optional()
    .describe(
      'Weights that get an adapter: names, or patterns in which * stands for any characters, such as *.query.*. Default: all weights of MatMul, Gemm and Conv of 1×1.',
    ),
  alsoTrain: patterns
    .optional()
    .describe(
      'Parameters that learn as a whole, such as classifier.* for a new last layer. They get no adapter.',
    ),
  baseWeights: z
    .enum(['Float32', 'Int8'])
    .default('Float32')
    .describe(
      'How nodes fetch and hold the matrices that do not learn. Int8 takes a quarter of the bytes. Published versions have the exact ones.',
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
  /** Rows of the evaluation graph's batch; the training batch size when absent. */
  evaluationBatchSize: batchSize.optional(),
  /** Steps of one run of the training graph, at most; chosen by what a step costs when absent. */
  stepsPerCall: z.int().min(1).max(1024).optional(),
  /** Chosen by what a step costs when absent. Host goes with one step a call. */
  update: Update.optional(),
  /** Processor threads that training computes with, at most; what they share out, the compiler decides. */
  threads: Threads.default(1),
  /**
   * Bytes that training may take beside the samples, the process and the runtime's code: the compiler chooses a plan
   * whose estimate stays below (memory-plan.ts), or refuses.
   */
  memoryLimitBytes: z.int().min(1).optional(),
  /** The model's output that is trained; may be left out where there is one. */
  output: z.string().min(1).max(512).optional(),
  /** What the samples of each class count; Balanced: set from their numbers before the model is compiled. */
  classWeights: z.union([z.literal('Balanced'), ClassWeights]).optional(),
  /** Initializers that keep their value: exact names, or patterns in which `*` stands for any characters. */
  frozen: z.array(z.string().min(1).max(256)).max(256).optional(),
  adapters: Adapters.optional(),
  /** Unless it is the CPU, a second step is compiled, for GPUs. */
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
/** What may be written: fields with a default may be left out. */
export type TrainingConfigurationInput = z.input<typeof TrainingConfiguration>

export function readConfiguration(value: unknown): TrainingConfiguration {
  const result = TrainingConfiguration.safeParse(value)
  if (result.success) return result.data
  throw new ModelError(`training configuration: ${z.prettifyError(result.error)}`)
}
