/* Emits forward pass, loss and backward pass: for a whole batch, in micro-batches, or per example with DP-SGD. */
import { addLoss } from './add-loss.ts'
import { emitBackward } from './backward.ts'
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import type { TrainingConfiguration } from '../../configuration.ts'
import { discover, type Discovered } from '../frontend/discover.ts'
import { emitForward, type Forward } from './forward.ts'
import { int } from '../../graph/graph.ts'
import { listFeatureMaps, inferShapes } from '../../onnx/shape-inference.ts'
import type { Label, TrainingManifest } from '../../manifest.ts'
import type { MemoryPlan } from '../memory/plan.ts'
import { emitMicroBatches } from './micro-batches.ts'
import { type Recomputation, addRecomputation } from '../passes/recomputation.ts'
import type { PreparedModel } from '../frontend/prepare.ts'
import { assertNoRunningStatistics, FREEZE_STATISTICS } from '../privacy.ts'
import { emitPrivateGradients } from './private-gradients.ts'

export interface Gradients {
  builder: GraphBuilder
  /** The graph input that takes samples. */
  input: TrainingManifest['input']
  /** The graph input [batch] of sample weights. */
  sampleWeight: string
  label: Label
  /** Mean loss of the batch. */
  loss: string
  /** Maps each trainable parameter to its gradient. */
  gradients: ReadonlyMap<string, string>
  /** Maps each state parameter to its new value. */
  newState: ReadonlyMap<string, string>
  uniforms: readonly { name: string; shape: Shape }[]
  /** Number of nodes that are recomputed within a micro-batch. */
  recomputedNodes: number
}

export async function emitGradients(
  prepared: PreparedModel,
  discovered: Discovered,
  settings: TrainingConfiguration,
  plan: MemoryPlan,
): Promise<Gradients | undefined> {
  // A part of a batch may lack the row that padding copies. Masking could then empty a sum, and the loss would be NaN.
  const inParts = { ...prepared, maskedAxes: undefined }
  if (settings.privacy) return await privateGradients(inParts, settings, settings.privacy)
  return plan.microBatches > 1
    ? await microBatchGradients(inParts, settings, plan)
    : batchGradients(prepared, discovered, settings)
}

function batchGradients(
  prepared: PreparedModel,
  discovered: Discovered,
  settings: TrainingConfiguration,
): Gradients {
  const forward = emitForward(prepared, discovered, 'training')
  const { builder, input, sampleWeight, newState, uniforms } = forward
  const { loss, label } = addLoss(prepared, forward, settings)
  const coefficient = builder.add('Div', [sampleWeight, sumWeights(forward, discovered)])
  const weighted = builder.add('Mul', [loss.perSample, coefficient])
  const total = builder.add('ReduceSum', [weighted], { keepdims: int(0) }, 'loss')
  const names = listTrainable(prepared).map(({ name }) => name)
  const seed = new Map([[prepared.output, loss.gradient(coefficient)]])
  const gradients = emitBackward(forward, seed, names)
  return {
    builder,
    input,
    sampleWeight,
    label,
    loss: total,
    gradients,
    newState,
    uniforms,
    recomputedNodes: 0,
  }
}

/** Lockstep shards all divide by their average sum, so the batch's loss and gradient are the means of theirs. */
function sumWeights({ builder, sampleWeight, gather }: Forward, { shards = 1 }: Discovered): string {
  if (!gather) return builder.sumAll(sampleWeight)
  const all = gather(builder.reshape(sampleWeight, [-1, 1, 1]))
  return builder.add('Div', [builder.sumAll(all), builder.scalar(shards)])
}

async function privateGradients(
  prepared: PreparedModel,
  settings: TrainingConfiguration,
  privacy: NonNullable<TrainingConfiguration['privacy']>,
): Promise<Gradients> {
  const statistics = prepared.parameters.filter(({ trainable }) => !trainable)
  assertNoRunningStatistics(
    statistics.map(({ initializer }) => initializer),
    FREEZE_STATISTICS,
  )
  const forward = emitForward(prepared, await discover(prepared, 1), 'training')
  const { loss, label } = addLoss(prepared, forward, settings)
  const example = { forward, loss, output: prepared.output, trainable: listTrainable(prepared) }
  const { rows, ...sums } = await emitPrivateGradients(example, privacy.clippingNorm, settings.batchSize)
  const { input, sampleWeight } = forward
  return {
    ...sums,
    input: { ...input, shape: [rows, ...input.shape.slice(1)] },
    sampleWeight,
    label: { ...label, shape: [rows, ...label.shape.slice(1)] },
    newState: new Map(),
    recomputedNodes: 0,
  }
}

/** Returns undefined if the micro-batch graph cannot be split into the requested segments. */
async function microBatchGradients(
  prepared: PreparedModel,
  settings: TrainingConfiguration,
  { microBatches, segments }: MemoryPlan,
): Promise<Gradients | undefined> {
  const rows = settings.batchSize / microBatches
  const forward = emitForward(prepared, await discover(prepared, rows), 'training')
  const { loss, label } = addLoss(prepared, forward, settings)
  const part = { forward, loss, output: prepared.output, trainable: listTrainable(prepared) }
  const cut: Recomputation[] = []
  const accumulated = await emitMicroBatches(part, microBatches, async (graph, batch, total) => {
    const shapes = await inferShapes(graph)
    const values = { batch, results: [total] }
    const recomputation =
      segments > 1 ? addRecomputation(graph, shapes, values, segments) : { graph, shapes, nodes: 0 }
    if (recomputation) cut.push(recomputation)
    return recomputation
      ? { ...recomputation.graph, values: listFeatureMaps(recomputation.graph, recomputation.shapes) }
      : graph
  })
  const [refined] = cut
  if (!refined) return undefined
  const { input, sampleWeight } = forward
  return {
    ...accumulated,
    input: { ...input, shape: [settings.batchSize, ...input.shape.slice(1)] },
    sampleWeight,
    label: { ...label, shape: [settings.batchSize, ...label.shape.slice(1)] },
    newState: new Map(),
    recomputedNodes: refined.nodes,
  }
}

function listTrainable({ parameters }: PreparedModel): { name: string; shape: Shape }[] {
  return parameters
    .filter(({ trainable }) => trainable)
    .map(({ name, value }) => ({ name, shape: value.shape }))
}
