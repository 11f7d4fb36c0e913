/*
 * The graph descriptor (TrainingManifest) of a compiled model, as plain JSON. It lets a caller run the training and
 * evaluation graphs without parsing them, and write trained parameters back into the user's model.
 */
import * as z from 'zod'

import {
  ClassWeights,
  Device,
  GradientClipping,
  Loss,
  Objective,
  Optimizer,
  Privacy,
  Threads,
  Update,
} from './configuration.ts'
import { ModelError } from './errors.ts'

const name = z.string().min(1).max(1024)
const dimension = z.int().min(0)
const shape = z.array(dimension).max(8)

/** A tensor of the flat parameter vector: elements [offset, offset + product of shape). */
export const Parameter = z.strictObject({
  /** The parameter's name, which is also the name of its input in both graphs. */
  name,
  shape,
  /** Index of the first element in the flat vector. */
  offset: z.int().min(0),
  /** True if trained by gradient descent. False for running state, such as BatchNormalization's mean and variance. */
  trainable: z.boolean(),
  /** The graph output with the updated value. For a trainable parameter with Host updates, it is the gradient. */
  output: name,
  /** The initializer in the user's model that stores this parameter. */
  initializer: name,
  /** The node inputs that read this parameter from a shared initializer. Publishing gives them a separate copy. */
  uses: z.array(z.strictObject({ node: z.int().min(0), input: z.int().min(0) })).optional(),
  /** The values never leave the node that trained them (see personalization.ts). */
  local: z.literal(true).optional(),
})
export type Parameter = z.infer<typeof Parameter>

/** A weight that is published as weight + scale · up · down. `up` and `down` are parameter names. */
const AdaptedWeight = Parameter.pick({ name: true, initializer: true, uses: true, shape: true }).extend({
  /** True if the weight is stored as [inputs, outputs]. The product is then transposed before it is added. */
  transposed: z.boolean(),
  scale: z.number(),
  down: name,
  up: name,
})
export type AdaptedWeight = z.infer<typeof AdaptedWeight>

/** Layout of the frozen weights that all graphs share. Each tensor is a graph input; offsets are in bytes. */
const Base = z.strictObject({
  bytes: z.int().min(0),
  tensors: z.array(
    z.strictObject({ name, type: z.enum(['float32', 'int8']), shape, offset: z.int().min(0) }),
  ),
})
export type Base = z.infer<typeof Base>

/** An optimizer state tensor, with the shape of its parameter. */
export const StateTensor = z.strictObject({
  name,
  output: name,
  shape,
  /** Initial value of every element. */
  initial: z.number(),
})
export type StateTensor = z.infer<typeof StateTensor>

/** The round's starting parameters, SCAFFOLD's two control variates, or FedDyn's client gradient. */
export const ConstantRole = z.enum(['reference', 'serverControl', 'clientControl', 'dynamicGradient'])
export type ConstantRole = z.infer<typeof ConstantRole>

/** A graph input that is constant during a round. It holds one parameter's slice of the `role` vector. */
export const Constant = z.strictObject({ name, role: ConstantRole, parameter: name, shape })
export type Constant = z.infer<typeof Constant>

/** Elements [first, first + count) of a sample are integers in [minimum, maximum], such as token IDs. */
const Integers = z.array(
  z.strictObject({ first: z.int().min(0), count: z.int().min(1), minimum: z.int(), maximum: z.int() }),
)

export const Label = z.strictObject({
  name,
  /** The first axis is the batch. [batch, 0] if the model takes no labels; the graphs then lack this input. */
  shape,
  type: z.enum(['float32', 'int32']),
  /** With SoftmaxCrossEntropy: labels are the integers 0 … classes - 1. */
  classes: z.int().min(1).optional(),
  /** Labels of -1 (int32) or NaN (float32) do not count. See runtime/sample-weights.ts. */
  ignores: z.literal(true).optional(),
  /** Loss Model: the valid values of integer label inputs. Several inputs are concatenated into one float32 row. */
  integers: Integers.optional(),
})
export type Label = z.infer<typeof Label>

/**
 * The model input. Several inputs are concatenated into one row. `shape[0]` is the training batch size, but the
 * evaluation graph takes `evaluationBatchSize` rows and the training graph takes the whole data set.
 */
const Input = z.strictObject({
  name,
  shape,
  type: z.literal('float32'),
  integers: Integers.optional(),
  /** The inputs in the row, with the shape of one sample. Only if the EdgeModel names them: older nodes reject the key. */
  parts: z.array(z.strictObject({ name, shape })).optional(),
})

/** The frozen layers at the input, as a graph from `input` to `output`. See compiler/backbone/split.ts. */
const Backbone = z.strictObject({
  /** Size and digest of the ONNX file. Nodes receive it at the end of the base weights' file. */
  bytes: z.int().min(1),
  digest: name,
  batchSize: z.int().min(1),
  output: name,
  /** The input of the training and evaluation graphs, which takes the rows of `output`. */
  features: Input,
})
export type Backbone = z.infer<typeof Backbone>

/** How metrics read the predictions: as the output of a model with this loss and these labels. */
const Scoring = z.strictObject({ loss: Loss, label: Label.pick({ shape: true, type: true, classes: true }) })
export type Scoring = z.infer<typeof Scoring>

/** Outputs of the evaluation graph that the descriptor does not list, because older nodes reject unknown keys. */
export const PREDICTIONS = 'tributary.predictions'
export const SCORES = 'tributary.scores'
/** Loss Model with ignored labels: the number of labels that the metrics' sums cover. */
export const COUNTED = 'tributary.counted'
/** Loss Model: the name of a label input that takes only yes/no labels. For the same reason, this is not a key. */
export const BINARY_LABEL = 'tributary.binary_label'

export const Metric = z.enum(['loss', 'accuracy', 'meanAbsoluteError', 'meanSquaredError'])
export type Metric = z.infer<typeof Metric>

/** Bounds the rounding error of the graph's float32 sum. See runtime/privacy/run.ts. */
export const MAX_PRIVATE_ROWS = 64

const HostPrivacy = Privacy.extend({
  rowsPerCall: z.int().min(1).max(MAX_PRIVATE_ROWS),
  gradientClipping: GradientClipping.optional(),
})

const Common = z.strictObject({
  version: z.literal(1),
  loss: Loss,
  optimizer: Optimizer,
  update: Update.default('Graph'),
  objective: Objective,
  privacy: HostPrivacy.optional(),
  metrics: z.array(Metric).min(1),
  batchSize: z.int().min(1),
  threads: Threads.default(1),
  /** Number of batch shards. With several, the graph takes ceil(batchSize / shards) rows and `update` is Host. */
  shards: Threads.default(1),
  /** Maximum steps per run of the training graph. With 1, the graph has no loop. */
  stepsPerCall: z.int().min(1),
  evaluationBatchSize: z.int().min(1),
  input: Input,
  label: Label,
  /** Loss Model only. Absent if no output is compared with labels. Read it through `getScoring`. */
  scoring: Scoring.optional(),
  /** Loss Model only: inputs of the evaluation graph to fill with uniform numbers in [0, 1). */
  evaluationUniforms: z.array(z.strictObject({ name, shape })).optional(),
  /** Applied only to the training loss. In graphs that only evaluate, they are the weights that the version stores. */
  classWeights: ClassWeights.optional(),
  /** Training graph input [stepsPerCall, batch], int32: the sample indices of each step's batch. */
  rows: name,
  /** Training graph input [], int64: the number of steps to run. Absent if stepsPerCall is 1. */
  steps: name.optional(),
  /** Loss weight input: [batch], or [stepsPerCall, batch] in training. A weight of 0 marks a padding row. */
  sampleWeight: name,
  /** Graph input [stepsPerCall]. Absent if `update` is Host. */
  learningRate: name.optional(),
  /** Adam and AdamW: graph inputs [stepsPerCall], 1/(1 - beta1^t) and 1/(1 - beta2^t) for step t = 1, 2, … */
  corrections: z.strictObject({ first: name, second: name }).optional(),
  /** One graph input [stepsPerCall, …shape] per Dropout. Fill it in step order with uniform numbers in [0, 1). */
  uniforms: z.array(z.strictObject({ name, shape })),
  /** Always empty. The nodes of the previous release require the key. */
  normals: z.array(z.never()),
  parameters: z.array(Parameter).min(1),
  /** `adapted` needs adapters. `base` needs adapters, or frozen weights and an image or audio input. */
  adapted: z.array(AdaptedWeight).optional(),
  base: Base.optional(),
  backbone: Backbone.optional(),
  /** Length of the flat parameter vector in elements. */
  parameterCount: z.int().min(1),
  /** Number of trainable elements. They come first in the vector. */
  trainableCount: z.int().min(1),
  /** Optimizer state. Empty if `update` is Host. */
  state: z.array(StateTensor),
  /** Extra inputs of the local objective. */
  constants: z.array(Constant),
  /** The training graph's output [steps]: the mean loss of each step's batch. */
  training: z.strictObject({ loss: name }),
  /** Scalar outputs of the evaluation graph. Each is a sum over the batch, weighted by sample_weight. */
  evaluation: z.strictObject({
    loss: name,
    weight: name,
    correct: name.optional(),
    absoluteError: name.optional(),
    squaredError: name.optional(),
  }),
})

/** One GPU step, optimizer included. Inputs have no step axis; `outputs` lists the new parameters in order. */
const GpuStep = Common.pick({
  input: true,
  label: true,
  sampleWeight: true,
  learningRate: true,
  corrections: true,
  uniforms: true,
  normals: true,
  state: true,
  constants: true,
  training: true,
}).extend({ outputs: z.array(name) })
export type GpuStep = z.infer<typeof GpuStep>

export const TrainingManifest = Common.extend({
  /** If absent, nodes train on the CPU. */
  gpu: z.strictObject({ device: Device.exclude(['CPU']), step: GpuStep }).optional(),
})
export type TrainingManifest = z.infer<typeof TrainingManifest>

/** Validates a parsed graph descriptor and checks that its offsets cover the parameter vector without gaps. */
export function readManifest(value: unknown): TrainingManifest {
  const result = TrainingManifest.safeParse(value)
  if (!result.success) throw new ModelError(`training manifest: ${z.prettifyError(result.error)}`)
  const manifest = result.data
  if (manifest.stepsPerCall > 1 !== (manifest.steps !== undefined)) {
    throw new ModelError(
      `training manifest: stepsPerCall is ${manifest.stepsPerCall} and steps ${manifest.steps ?? 'absent'}; ` +
        'steps names an input where stepsPerCall is above 1',
    )
  }
  if (manifest.shards > 1 && manifest.update !== 'Host') {
    throw new ModelError(
      `training manifest: shards is ${manifest.shards} and update ${manifest.update}; several shards go with update Host`,
    )
  }
  if ((manifest.update === 'Graph') !== (manifest.learningRate !== undefined)) {
    throw new ModelError(
      `training manifest: update is ${manifest.update} and learningRate ${manifest.learningRate ?? 'absent'}; ` +
        'learningRate names an input where the graph updates',
    )
  }
  let offset = 0
  for (const parameter of manifest.parameters) {
    if (parameter.offset !== offset) {
      throw new ModelError(
        `training manifest: parameter ${parameter.name} has offset ${parameter.offset}, expected ${offset}`,
      )
    }
    offset += elementCount(parameter.shape)
  }
  if (offset !== manifest.parameterCount) {
    throw new ModelError(
      `training manifest: parameterCount is ${manifest.parameterCount}, its parameters have ${offset} elements`,
    )
  }
  return manifest
}

/** Returns undefined if the model has no labels, or computes its own loss and has no prediction to score. */
export function getScoring({
  loss,
  label,
  scoring,
}: Pick<TrainingManifest, 'loss' | 'label' | 'scoring'>): Scoring | undefined {
  if (loss.type === 'Model') return scoring
  return hasLabels(label) ? { loss, label } : undefined
}

export function hasLabels({ shape }: Pick<Label, 'shape'>): boolean {
  return elementCount(shape.slice(1)) > 0
}

/** Rows that the training graph takes: the whole batch, or one shard of it. */
export function rowsPerShard({ batchSize, shards }: Pick<TrainingManifest, 'batchSize' | 'shards'>): number {
  return Math.ceil(batchSize / shards)
}

export function elementCount(shape: readonly number[]): number {
  return shape.reduce((product, size) => product * size, 1)
}

/** Returns the index of the first infinite or NaN element, or -1. */
export function findNonFinite(values: Float32Array | Int32Array): number {
  // A plain loop, because a callback per element would take longer than a training step.
  for (let index = 0; index < values.length; index++) {
    const value = values[index] ?? 0
    if (value - value !== 0) return index
  }
  return -1
}
