/*
 * Compiles the training step for a memory plan: emits gradients, local objective, clipping and optimizer as one graph,
 * then runs the optimization passes.
 */
import { readingBase } from '../adapters/base-readers.ts'
import type { Fusion } from './builder.ts'
import { emitClipping } from './clipping.ts'
import type { TrainingConfiguration } from '../configuration.ts'
import { isFasterOnHost, stepMicroseconds, stepsPerCall } from './cost.ts'
import type { Discovered } from './discover.ts'
import { loweredForGpu } from '../gpu/lowering.ts'
import { gradientOf } from './gradient.ts'
import type { Graph, ValueInfo } from '../model/graph.ts'
import { hostStep } from '../runtime/host-step.ts'
import { imagesIn, inferShapes } from '../model/infer.ts'
import { elementCount, type GpuStep, type Parameter, type TrainingManifest } from '../manifest.ts'
import { arenaBytes } from '../memory/memory-estimate.ts'
import type { MemoryPlan } from '../memory/memory-plan.ts'
import { emitObjective } from './objectives/index.ts'
import { emitGradientOutputs, emitOptimizer, type Update } from './optimizers/index.ts'
import type { ModelParameter } from './parameters.ts'
import { folded } from './passes/folding.ts'
import { optimized } from './passes/index.ts'
import { resultsInOrder } from './passes/order.ts'
import { type Recomputation, recomputed } from './passes/recomputation.ts'
import type { Prepared } from './prepare.ts'
import { prune } from './prune.ts'
import { severalSteps, type StepRoles } from './several-steps.ts'
import { emitGradients, type Gradients } from './step.ts'
import { COMPILED_OPSET, writeModel } from '../model/write.ts'

type Interface = Pick<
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
  /** Number of nodes recomputed in the backward pass. */
  recomputedNodes: number
  /** Number of constant-folded nodes. */
  foldedNodes: number
  /** Number of nodes removed as duplicates or canceling transposes. */
  repeatedNodes: number
  /** How many times each fusion was applied. */
  fusions: ReadonlyMap<Fusion, number>
  /** Estimated duration of one step. */
  microseconds: number
  /** Peak size of ONNX Runtime's memory arena. */
  arenaBytes: number
  interface: Interface
}

/** Returns undefined if the plan requires recomputation but the graph has no suitable cut points. */
export async function compileStep(
  prepared: Prepared,
  discovered: Discovered,
  settings: TrainingConfiguration,
  plan: MemoryPlan,
): Promise<CompiledStep | undefined> {
  const compiled = async (update: Settings['update']): Promise<CompiledStep | undefined> =>
    await compileStepWith(prepared, discovered, { ...settings, update }, plan)
  const { update, stepsPerCall: wanted } = settings
  const isFixed = update !== undefined || wanted !== undefined
  // With one step per call anyway, the optimizer is cheaper on the host.
  if (!isFixed && (plan.singleStep || isLargeForGraph(prepared, settings.optimizer)))
    return await compiled('Host')
  const inGraph = await compiled(update ?? 'Graph')
  return isFixed || !inGraph || inGraph.interface.stepsPerCall > 1 ? inGraph : await compiled('Host')
}

function isLargeForGraph({ parameters }: Prepared, optimizer: TrainingConfiguration['optimizer']): boolean {
  const learning = parameters.filter(({ trainable }) => trainable)
  const count = sum(learning.map(({ value }) => elementCount(value.shape)))
  return isFasterOnHost(count, hostStep(optimizer).state.length > 0)
}

type Settings = TrainingConfiguration & Pick<TrainingManifest, 'update'>

/** Compiles the GPU step. Parameters and optimizer state stay on the GPU between calls. */
export async function compileGpuStep(
  prepared: Prepared,
  discovered: Discovered,
  settings: TrainingConfiguration,
  plan: MemoryPlan,
): Promise<{ bytes: Uint8Array; step: GpuStep }> {
  const one = await oneStep(prepared, discovered, { ...settings, update: 'Graph' }, plan)
  if (!one) throw new Error('unreachable: the same plan compiled for the CPU')
  const { graph, shapes } = one.refined
  const { parameters, ...described } = one.described
  const lowered = readingBase(loweredForGpu(graph, shapes), prepared.base)
  return {
    bytes: writeModel(lowered, 'gpu-step', COMPILED_OPSET),
    step: { ...described, outputs: parameters.map(({ output }) => output) },
  }
}

interface OneStep {
  refined: Refined
  fusions: CompiledStep['fusions']
  described: Omit<GpuStep, 'outputs'> & Pick<Interface, 'parameters'>
}

async function oneStep(
  prepared: Prepared,
  discovered: Discovered,
  settings: Settings,
  plan: MemoryPlan,
): Promise<OneStep | undefined> {
  const step = await emitGradients(prepared, discovered, settings, plan)
  if (!step) return undefined
  const update = addUpdate(prepared, step, settings)
  const parameters = describeParameters(prepared.parameters, step, update)
  const refined = await refinedGraph(step, [...parameters, ...update.state], plan)
  if (!refined) return undefined
  const { input, label, sampleWeight, uniforms, normals, loss } = step
  const { corrections, learningRate, state, constants } = update
  const described = {
    input,
    label,
    sampleWeight,
    ...(learningRate !== undefined && { learningRate }),
    ...(corrections && { corrections }),
    uniforms: uniforms.map(({ name, shape }) => ({ name, shape: [...shape] })),
    normals: normals.map(({ name, shape }) => ({ name, shape: [...shape] })),
    parameters,
    state,
    constants,
    training: { loss },
  }
  return { refined, fusions: step.builder.fusions, described }
}

async function compileStepWith(
  prepared: Prepared,
  discovered: Discovered,
  settings: Settings,
  plan: MemoryPlan,
): Promise<CompiledStep | undefined> {
  const one = await oneStep(prepared, discovered, settings, plan)
  if (!one) return undefined
  const { refined, fusions, described } = one
  const { input, label, sampleWeight, learningRate, corrections, uniforms, normals } = described
  const roles: StepRoles = {
    samples: [input.name, label.name],
    perStep: [
      sampleWeight,
      ...(learningRate === undefined ? [] : [learningRate]),
      ...(corrections ? [corrections.first, corrections.second] : []),
      ...[...uniforms, ...normals].map(({ name }) => name),
    ],
    carried: [...described.parameters, ...described.state],
    loss: described.training.loss,
    batchSize: settings.batchSize,
  }
  const count = stepsPerCallOf(refined, roles, { settings, plan })
  const { graph, rows, steps } = severalSteps(readingBase(refined.graph, prepared.base), roles, count)
  return {
    graph,
    bytes: writeModel(graph, 'training-step', COMPILED_OPSET),
    plan,
    recomputedNodes: refined.nodes,
    foldedNodes: refined.folded,
    repeatedNodes: refined.repeated,
    fusions,
    microseconds: stepMicroseconds(refined.graph, refined.shapes),
    arenaBytes: await arenaBytes(graph, settings.batchSize),
    interface: {
      stepsPerCall: count,
      rows,
      ...(steps !== undefined && { steps }),
      update: settings.update,
      ...described,
    },
  }
}

interface Refined extends Recomputation {
  folded: number
  repeated: number
}

/** Returns the single-step graph after all passes, annotated with the shapes of its image tensors. */
async function refinedGraph(
  step: Gradients,
  carried: readonly { output: string; shape: readonly number[] }[],
  { segments, microBatches }: MemoryPlan,
): Promise<Refined | undefined> {
  const { builder, input, label, sampleWeight, uniforms, loss, newState } = step
  const outputs = [floatOutput(loss, []), ...carried.map(({ output, shape }) => floatOutput(output, shape))]
  const whole = prune(builder, outputs)
  const emitted = optimized(whole)
  const graph = await folded(emitted)
  const shapes = await inferShapes(graph)
  const batch = [input, label, { name: sampleWeight }, ...uniforms].map(({ name }) => name)
  const refined =
    segments > 1 && microBatches === 1
      ? recomputed(graph, shapes, { batch, results: [loss, ...newState.values()] }, segments)
      : { graph, shapes, nodes: step.recomputedNodes }
  if (!refined) return undefined
  const ordered = resultsInOrder(refined.graph)
  return {
    ...refined,
    graph: { ...ordered, values: imagesIn(ordered, refined.shapes) },
    folded: emitted.nodes.length - graph.nodes.length,
    repeated: whole.nodes.length - emitted.nodes.length,
  }
}

/**
 * Uses the configured value, or else the cost estimate. DP-SGD steps default to 1, because they already contain a Loop.
 */
function stepsPerCallOf(
  { graph, shapes }: Recomputation,
  { perStep }: StepRoles,
  { settings, plan }: { settings: Settings; plan: MemoryPlan },
): number {
  if (plan.singleStep || settings.update === 'Host') return 1
  if (settings.stepsPerCall !== undefined || settings.privacy) return settings.stepsPerCall ?? 1
  const elements = sum(perStep.map((name) => elementCount(shapes.get(name)?.shape ?? [])))
  return stepsPerCall(stepMicroseconds(graph, shapes), elements)
}

function addUpdate(
  { parameters }: Prepared,
  { builder, gradients }: Gradients,
  settings: Settings,
): Partial<Pick<Update, 'learningRate'>> & Omit<Update, 'learningRate'> & Pick<Interface, 'constants'> {
  const learning = parameters
    .filter(({ trainable }) => trainable)
    .map(({ name, value }) => ({ name, shape: value.shape, gradient: gradientOf(gradients, name) }))
  const objective = emitObjective(builder, settings.objective, learning)
  const clipped = emitClipping(builder, settings.gradientClipping, objective.trainable)
  const { constants } = objective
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

function floatOutput(name: string, shape: readonly number[]): ValueInfo {
  return { name, type: 'float32', shape: [...shape] }
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}
