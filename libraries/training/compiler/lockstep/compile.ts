/* Compiles a lockstep step (format.ts) if it gives the unsharded step's results, is faster, and fits in memory. */
import { sum } from '#util/sum.ts'
import { ModelError } from '../../errors.ts'
import { GraphBuilder } from '../../graph/builder.ts'
import { type ElementType, type Graph, listAllValueNames } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { inferShapes, type Shapes } from '../../onnx/shape-inference.ts'
import { COMPILED_OPSET, writeModel } from '../../onnx/write.ts'
import type { AnalyzedModel } from '../analyze.ts'
import type { CompiledEvaluation } from '../evaluation/sizing.ts'
import { computeBaseLayout } from '../frontend/base-weights.ts'
import { discover } from '../frontend/discover.ts'
import { getValueBytes } from '../memory/buffer-reuse.ts'
import { countHeldElements, estimateTrainingBytes } from '../memory/estimate.ts'
import { estimatePeakBytes } from '../memory/peak-memory.ts'
import { UNLIMITED } from '../memory/plan.ts'
import { chooseLockstepCount } from '../sharding.ts'
import { type CompiledStep, compileStep } from '../step/training-step.ts'
import { buildDispatch, type StaticValue, toStageGraph } from './dispatch.ts'
import type { Lockstep } from './format.ts'
import { cutIntoStages } from './stages.ts'
import { planWorkspace } from './workspace.ts'

/** Without a memory limit, shards may need this much more than the unsharded step. */
const MEMORY_GROWTH = { factor: 1.25, bytes: 96 * 2 ** 20 }
/** Frozen weights in the graph would be downloaded twice and held once per thread. */
const MAX_CONSTANT_BYTES = 4 * 2 ** 20
/** As for unsharded convolutions (memory/estimate.ts). */
const ARENA_MARGIN = 1.5

interface Unsharded {
  training: CompiledStep
  evaluation: CompiledEvaluation
  memory: number
}

/** `memory` is the larger estimate of the two steps, because older pods run the unsharded one. */
export async function compileLockstep(
  analyzed: AnalyzedModel,
  unsharded: Unsharded,
): Promise<(Lockstep & { memory: number }) | undefined> {
  const { prepared, settings, backboneBytes = 0 } = analyzed
  const shards = chooseShards(analyzed, unsharded.training)
  if (shards === 1) return undefined
  const step = await compileShard(analyzed, shards)
  if (!step || !hasSameInputs(step, unsharded.training)) return undefined
  const staged = await stageShard(step, shards)
  if (!staged) return undefined
  const { plan, graph, arenaBytes } = staged
  const memory =
    backboneBytes +
    estimateTrainingBytes({
      held: countHeldElements(settings.optimizer, step.interface, shards),
      base: computeBaseLayout(prepared.base).bytes,
      files: shards * graph.length + unsharded.evaluation.bytes.length,
      arenas: shards * (plan.workspaceBytes + arenaBytes) + unsharded.evaluation.arenaBytes,
      shards,
    })
  const limit = settings.memoryLimitBytes ?? MEMORY_GROWTH.factor * unsharded.memory + MEMORY_GROWTH.bytes
  return memory > limit ? undefined : { plan, graph, memory: Math.max(memory, unsharded.memory) }
}

function chooseShards(
  { prepared, settings, mixesRows }: AnalyzedModel,
  { graph, microseconds, interface: { update, parameters } }: CompiledStep,
): number {
  const states = new Set(prepared.parameters.filter(({ trainable }) => !trainable).map(({ name }) => name))
  const layers = prepared.nodes.filter(({ inputs }) => inputs.some((name) => states.has(name))).length
  const constantBytes = sum([...graph.initializers.values()].map(({ data }) => data.byteLength))
  if (layers === 0 || update !== 'Host' || constantBytes > MAX_CONSTANT_BYTES) return 1
  // Only BatchNormalization exchanges values, so any other dependence between rows would be cut.
  if (mixesRows) return 1
  const count = sum(parameters.map(({ shape }) => elementCount(shape)))
  return chooseLockstepCount(settings, { layers, microseconds, parameters: count })
}

async function compileShard(
  { whole, prepared, settings }: AnalyzedModel,
  shards: number,
): Promise<CompiledStep | undefined> {
  const batchSize = Math.ceil(settings.batchSize / shards)
  try {
    const discovered = { ...(await discover(whole, batchSize)), shards }
    return await compileStep(prepared, discovered, { ...settings, batchSize, update: 'Host' }, UNLIMITED)
  } catch (error) {
    // The model runs only with the full batch size.
    if (error instanceof ModelError) return undefined
    throw error
  }
}

/** Pods feed the shards by the unsharded graph descriptor, and split its random numbers by rows. */
function hasSameInputs(shard: CompiledStep, unsharded: CompiledStep): boolean {
  const describe = ({ graph, interface: { input, uniforms } }: CompiledStep): string =>
    JSON.stringify([
      graph.inputs.map(({ name }) => name),
      uniforms.map(({ shape }) => shape.slice(1)),
      uniforms.every(({ shape }) => shape[0] === input.shape[0]) || input.shape[0],
    ])
  return describe(shard) === describe(unsharded)
}

/** Returns undefined if a value that crosses stages has no static shape. */
async function stageShard(
  { graph: given, interface: { input, parameters, training } }: CompiledStep,
  shards: number,
): Promise<(Lockstep & { arenaBytes: number }) | undefined> {
  const graph = withRows(given, input.shape[0] ?? 1)
  const builder = new GraphBuilder(listAllValueNames(graph))
  const { stages, exchanges } = cutIntoStages(graph, (base) => builder.fresh(base))
  const shapes = await inferShapes(graph)
  for (const { sent, gathered } of exchanges) {
    const [rows = 0, ...others] = describeValue(gathered, shapes).shape
    shapes.set(sent, { type: 'float32', shape: [rows / shards, ...others] })
  }
  const written = stages.flatMap(({ outputs }) => outputs)
  if (!written.every((name) => shapes.has(name))) return undefined
  const describe = (name: string): StaticValue & { shape: number[] } => describeValue(name, shapes)
  const external = new Set([...graph.outputs.map(({ name }) => name), ...exchanges.map(({ sent }) => sent)])
  const kept = written.filter((name) => !external.has(name))
  const workspace = planWorkspace(stages, new Map(kept.map((name) => [name, getValueBytes(name, shapes)])))
  const graphs = stages.map((stage) => toStageGraph(graph, stage, describe))
  const { graph: dispatch, ...calls } = buildDispatch(builder, graphs, describe)
  return {
    graph: writeModel(dispatch, 'lockstep', COMPILED_OPSET),
    plan: {
      version: 1,
      shards,
      loss: training.loss,
      outputs: parameters.map(({ output }) => output),
      ...calls,
      kept: kept.map((name) => ({ ...describe(name), offset: workspace.offsets.get(name) ?? 0 })),
      workspaceBytes: workspace.bytes,
      exchanges: exchanges.map((each) => ({ ...each, shape: describe(each.sent).shape })),
    },
    arenaBytes: estimateStageBytes(graphs, shapes),
  }
}

/** The largest stage's arena, plus the largest of the copies that onnxruntime-node makes of a stage's outputs. */
function estimateStageBytes(stages: readonly Graph[], shapes: Shapes): number {
  const arenas = stages.map((stage) => estimatePeakBytes(stage, shapes))
  const copies = stages.map(({ outputs }) => sum(outputs.map(({ name }) => getValueBytes(name, shapes))))
  return Math.ceil(ARENA_MARGIN * Math.max(...arenas)) + Math.max(...copies)
}

/** A shard's data set is its own batch. */
function withRows(graph: Graph, rows: number): Graph {
  const inputs = graph.inputs.map((info) => ({
    ...info,
    shape: info.shape.map((size) => (typeof size === 'number' ? size : rows)),
  }))
  return { ...graph, inputs }
}

function describeValue(name: string, shapes: Shapes): StaticValue & { shape: number[] } {
  const value = shapes.get(name)
  if (!value) throw new Error(`unreachable: the shape of ${name} is not known`)
  return { name, type: value.type as ElementType, shape: [...value.shape] }
}
