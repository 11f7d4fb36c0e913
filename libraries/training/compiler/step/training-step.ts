/* Builds the optimized step graph for a memory plan: gradients, local objective, clipping and optimizer. */
import { sum } from '#util/sum.ts'
import { addBaseInputs } from '../adapters/base-inputs.ts'
import type { Fusion } from '../../graph/builder.ts'
import { emitClipping } from './clipping.ts'
import type { TrainingConfiguration } from '../../configuration.ts'
import { isFasterOnHost, stepMicroseconds, stepsPerCall } from './cost.ts'
import type { Discovered } from '../frontend/discover.ts'
import { lowerForGpu } from '../passes/gpu-lowering.ts'
import { requireGradient } from '../optimizers/gradient.ts'
import { type Graph, floatValue } from '../../graph/graph.ts'
import { buildHostStep } from '../optimizers/host-step.ts'
import { listFeatureMaps, inferShapes } from '../../onnx/shape-inference.ts'
import {
  elementCount,
  type GpuStep,
  hasLabels,
  type Parameter,
  type TrainingManifest,
} from '../../manifest.ts'
import { estimateArenaBytes } from '../memory/estimate.ts'
import type { MemoryPlan } from '../memory/plan.ts'
import { emitObjective } from '../objectives/index.ts'
import { emitGradientOutputs, emitOptimizer, type Update } from '../optimizers/index.ts'
import type { ModelParameter } from '../frontend/parameters.ts'
import { foldConstants } from '../passes/folding.ts'
import { optimizeGraph } from '../passes/index.ts'
import { orderResults } from '../../graph/order.ts'
import { type Recomputation, addRecomputation } from '../passes/recomputation.ts'
import type { PreparedModel } from '../frontend/prepare.ts'
import { prune } from '../../graph/prune.ts'
import { buildMultiStep, type StepRoles } from './multi-step.ts'
import { emitGradients, type Gradients } from './batch-gradients.ts'
import { COMPILED_OPSET, writeModel } from '../../onnx/write.ts'

type StepInterface = Pick<
  TrainingManifest,
  | 'update'
  | 'input'
  | 'label'
  | 'stepsPerCall'
  | 'rows'
  | 'steps'
  | 'sampleWeight'
  | 'learningRate'
  | 'corrections'
  | 'uniforms'
  | 'normals'
  | 'parameters'
  | 'state'
  | 'constants'
  | 'training'
>

export interface CompiledStep {
  graph: Graph
  bytes: Uint8Array
  plan: MemoryPlan
  recomputedNodes: number
  foldedNodes: number
  /** Number of nodes removed as duplicates or canceling transposes. */
  repeatedNodes: number
  fusions: ReadonlyMap<Fusion, number>
  microseconds: number
  /** Peak size of ONNX Runtime's memory arena. */
  arenaBytes: number
  interface: StepInterface
}

/** Returns undefined if the plan requires recomputation but the graph has no suitable cut points. */
export async function compileStep(
  prepared: PreparedModel,
  discovered: Discovered,
  settings: TrainingConfiguration,
  plan: MemoryPlan,
): Promise<CompiledStep | undefined> {
  const compile = async (update: Settings['update']): Promise<CompiledStep | undefined> =>
    await compileStepWith(prepared, discovered, { ...settings, update }, plan)
  const { update, stepsPerCall: configuredSteps } = settings
  const isFixed = update !== undefined || configuredSteps !== undefined
  // If each call runs only one step anyway, the optimizer is cheaper on the host.
  if (!isFixed && (plan.singleStep || isLargeForGraph(prepared, settings.optimizer)))
    return await compile('Host')
  const inGraph = await compile(update ?? 'Graph')
  return isFixed || !inGraph || inGraph.interface.stepsPerCall > 1 ? inGraph : await compile('Host')
}

function isLargeForGraph(
  { parameters }: PreparedModel,
  optimizer: TrainingConfiguration['optimizer'],
): boolean {
  const weights = parameters.filter(({ trainable }) => trainable)
  const count = sum(weights.map(({ value }) => elementCount(value.shape)))
  return isFasterOnHost(count, buildHostStep(optimizer).state.length > 0)
}

type Settings = TrainingConfiguration & Pick<TrainingManifest, 'update'>

/** Compiles the GPU step. Parameters and optimizer state stay on the GPU between calls. */
export async function compileGpuStep(
  prepared: PreparedModel,
  discovered: Discovered,
  settings: TrainingConfiguration,
  plan: MemoryPlan,
): Promise<{ bytes: Uint8Array; step: GpuStep }> {
  const single = await buildSingleStep(prepared, discovered, { ...settings, update: 'Graph' }, plan)
  if (!single) throw new Error('unreachable: the same plan compiled for the CPU')
  const { graph, shapes } = single.refined
  const { parameters, ...described } = single.described
  const lowered = addBaseInputs(lowerForGpu(graph, shapes), prepared.base)
  return {
    bytes: writeModel(lowered, 'gpu-step', COMPILED_OPSET),
    step: { ...described, outputs: parameters.map(({ output }) => output) },
  }
}

interface SingleStep {
  refined: OptimizedStep
  fusions: CompiledStep['fusions']
  described: Omit<GpuStep, 'outputs'> & Pick<StepInterface, 'parameters'>
}

async function buildSingleStep(
  prepared: PreparedModel,
  discovered: Discovered,
  settings: Settings,
  plan: MemoryPlan,
): Promise<SingleStep | undefined> {
  const step = await emitGradients(prepared, discovered, settings, plan)
  if (!step) return undefined
  const update = addUpdate(prepared, step, settings)
  const parameters = describeParameters(prepared.parameters, step, update)
  const refined = await optimizeStep(step, [...parameters, ...update.state], plan)
  if (!refined) return undefined
  const { input, label, sampleWeight, uniforms, loss } = step
  const { corrections, learningRate, state, constants } = update
  const described = {
    input,
    label,
    sampleWeight,
    ...(learningRate !== undefined && { learningRate }),
    ...(corrections && { corrections }),
    uniforms: uniforms.map(({ name, shape }) => ({ name, shape: [...shape] })),
    normals: [],
    parameters,
    state,
    constants,
    training: { loss },
  }
  return { refined, fusions: step.builder.fusions, described }
}

async function compileStepWith(
  prepared: PreparedModel,
  discovered: Discovered,
  settings: Settings,
  plan: MemoryPlan,
): Promise<CompiledStep | undefined> {
  const single = await buildSingleStep(prepared, discovered, settings, plan)
  if (!single) return undefined
  const { refined, fusions, described } = single
  const { input, label, sampleWeight, learningRate, corrections, uniforms } = described
  const roles: StepRoles = {
    samples: hasLabels(label) ? [input.name, label.name] : [input.name],
    perStep: [
      sampleWeight,
      ...(learningRate === undefined ? [] : [learningRate]),
      ...(corrections ? [corrections.first, corrections.second] : []),
      ...uniforms.map(({ name }) => name),
    ],
    carried: [...described.parameters, ...described.state],
    loss: described.training.loss,
    // A DP-SGD graph may take only a part of a batch.
    batchSize: settings.privacy ? (input.shape[0] ?? 1) : settings.batchSize,
  }
  const count = chooseStepsPerCall(refined, roles, { settings, plan })
  const { graph, rows, steps } = buildMultiStep(addBaseInputs(refined.graph, prepared.base), roles, count)
  return {
    graph,
    bytes: writeModel(graph, 'training-step', COMPILED_OPSET),
    plan,
    recomputedNodes: refined.nodes,
    foldedNodes: refined.folded,
    repeatedNodes: refined.repeated,
    fusions,
    microseconds: stepMicroseconds(refined.graph, refined.shapes),
    arenaBytes: await estimateArenaBytes(graph, roles.batchSize),
    interface: {
      stepsPerCall: count,
      rows,
      ...(steps !== undefined && { steps }),
      update: settings.update,
      ...described,
    },
  }
}

interface OptimizedStep extends Recomputation {
  folded: number
  repeated: number
}

/** Returns the single-step graph after all passes, annotated with the shapes of its image tensors. */
async function optimizeStep(
  step: Gradients,
  carried: readonly { output: string; shape: readonly number[] }[],
  { segments, microBatches }: MemoryPlan,
): Promise<OptimizedStep | undefined> {
  const { builder, input, label, sampleWeight, uniforms, loss, newState } = step
  const outputs = [floatValue(loss, []), ...carried.map(({ output, shape }) => floatValue(output, shape))]
  const whole = prune(builder, outputs)
  const emitted = optimizeGraph(whole)
  const graph = await foldConstants(emitted)
  const shapes = await inferShapes(graph)
  const batch = [input, label, { name: sampleWeight }, ...uniforms].map(({ name }) => name)
  const refined =
    segments > 1 && microBatches === 1
      ? addRecomputation(graph, shapes, { batch, results: [loss, ...newState.values()] }, segments)
      : { graph, shapes, nodes: step.recomputedNodes }
  if (!refined) return undefined
  const ordered = orderResults(refined.graph)
  return {
    ...refined,
    graph: { ...ordered, values: listFeatureMaps(ordered, refined.shapes) },
    folded: emitted.nodes.length - graph.nodes.length,
    repeated: whole.nodes.length - emitted.nodes.length,
  }
}

/** Uses the configured value or estimates one. */
function chooseStepsPerCall(
  { graph, shapes }: Recomputation,
  { perStep }: StepRoles,
  { settings, plan }: { settings: Settings; plan: MemoryPlan },
): number {
  if (plan.singleStep || settings.update === 'Host') return 1
  if (settings.stepsPerCall !== undefined) return settings.stepsPerCall
  const elements = sum(perStep.map((name) => elementCount(shapes.get(name)?.shape ?? [])))
  return stepsPerCall(stepMicroseconds(graph, shapes), elements)
}

function addUpdate(
  { parameters }: PreparedModel,
  { builder, gradients }: Gradients,
  settings: Settings,
): Partial<Pick<Update, 'learningRate'>> & Omit<Update, 'learningRate'> & Pick<StepInterface, 'constants'> {
  const weights = parameters
    .filter(({ trainable }) => trainable)
    .map(({ name, value }) => ({ name, shape: value.shape, gradient: requireGradient(gradients, name) }))
  const objective = emitObjective(builder, settings.objective, weights)
  const clipped = emitClipping(builder, settings.gradientClipping, objective.trainable)
  const { constants } = objective
  // With DP-SGD, the host adds the objective's term after the noise, and needs only the constants' description.
  if (settings.privacy) return { parameters: emitGradientOutputs(builder, weights), state: [], constants }
  return settings.update === 'Host'
    ? { parameters: emitGradientOutputs(builder, clipped), state: [], constants }
    : { ...emitOptimizer(builder, settings.optimizer, clipped), constants }
}

function describeParameters(
  parameters: readonly ModelParameter[],
  { newState }: Gradients,
  update: Pick<Update, 'parameters'>,
): Parameter[] {
  let offset = 0
  return parameters.map(({ name, initializer, value, trainable, uses }) => {
    const output = trainable ? update.parameters.get(name) : newState.get(name)
    if (output === undefined) throw new Error(`unreachable: ${name} has no new value`)
    const first = offset
    offset += elementCount(value.shape)
    return {
      name,
      shape: [...value.shape],
      offset: first,
      trainable,
      output,
      initializer,
      ...(uses && { uses }),
    }
  })
}
