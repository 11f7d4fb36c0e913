/* Compiles a few nodes and runs them forward and backward with the given values and output gradients. */
import { InferenceSession, Tensor } from '../onnx/onnx-runtime.ts'

import { emitBackward } from '../compiler/step/backward.ts'
import { specializeForCpu } from '../compiler/blocked/index.ts'
import { markLargeImages } from '../compiler/blocked/large-images.ts'
import { runDiscovery } from '../compiler/frontend/discover.ts'
import { emitForward, usesLargeImageForms } from '../compiler/step/forward.ts'
import { specializeForGpu } from '../runtime/gpu/specialize.ts'
import { lowerForGpu } from '../compiler/passes/gpu-lowering.ts'
import { EMPTY_METADATA } from '../onnx/exporter-metadata.ts'
import { floatTensor, type Graph, type Node, type TensorValue, type ValueInfo } from '../graph/graph.ts'
import { listFeatureMaps, inferShapes } from '../onnx/shape-inference.ts'
import { elementCount } from '../manifest.ts'
import type { PreparedModel } from '../compiler/frontend/prepare.ts'
import { prune } from '../graph/prune.ts'
import { upgradeOpset } from '../onnx/transforms/upgrade-opset.ts'
import { COMPILED_OPSET, writeModel } from '../onnx/write.ts'

export interface GraphCase {
  nodes: readonly Node[]
  /** Opset of the nodes. Defaults to COMPILED_OPSET. */
  opset?: number
  /** Values that get gradients, by name. */
  parameters: Readonly<Record<string, TensorValue>>
  /** Running statistics, by name. */
  state?: Readonly<Record<string, TensorValue>>
  constants?: Readonly<Record<string, TensorValue>>
  /** Values to return. `dy` is the optional upstream gradient, or a function that builds it from the output size. */
  outputs: readonly { name: string; dy?: readonly number[] | ((size: number) => readonly number[]) }[]
  batchSize?: number
  rowMask?: readonly number[]
  uniform?: readonly number[]
  mode?: 'training' | 'evaluation'
  device?: 'CPU' | 'GPU'
}

export interface GraphRun {
  outputs: Map<string, Tensor>
  gradients: Map<string, number[]>
  /** Updated running statistics, in graph order. */
  newState: number[][]
}

const UNUSED = 'unused input'

export async function runGraph(given: GraphCase): Promise<GraphRun> {
  const prepared = prepareCase(given)
  const batchSize = given.batchSize ?? 1
  const discovered = await runDiscovery(prepared, prepared.model, batchSize)
  const forward = emitForward(prepared, discovered, given.mode ?? 'training')
  const { builder } = forward

  const feeds: Record<string, Tensor> = {
    [UNUSED]: floats(Array<number>(batchSize).fill(0), [batchSize]),
    [forward.sampleWeight]: floats(given.rowMask ?? Array<number>(batchSize).fill(1), [batchSize]),
  }
  for (const { name, value } of prepared.parameters) feeds[name] = toOrtTensor(value)
  for (const { name, shape } of forward.uniforms) feeds[name] = floats(given.uniform ?? [], shape)
  const seeds = new Map<string, string>()
  for (const { name, dy } of given.outputs) {
    if (dy === undefined) continue
    const shape = builder.shape(name)
    const seed = builder.input(`${name} dy`, shape)
    feeds[seed] = floats(typeof dy === 'function' ? dy(elementCount(shape)) : dy, shape)
    seeds.set(name, seed)
  }
  const gradients = emitBackward(forward, seeds, Object.keys(given.parameters))
  const names = given.outputs.map(({ name }) => name)
  // Wrap in Identity, because a gradient may be a graph input, which cannot also be an output.
  const found = [...gradients].map(([name, value]) => [name, builder.add('Identity', [value])] as const)
  const state = [...forward.newState.values()]
  const outputs = [...names, ...found.map(([, value]) => value), ...state].map((name) => ({ name }))
  const isLarge = usesLargeImageForms(prepared, discovered)
  const results = await run(await loadSession(prune(builder, outputs), given.device, isLarge), feeds)
  return {
    outputs: new Map(names.map((name) => [name, read(results, name)])),
    gradients: new Map(found.map(([name, value]) => [name, Array.from(read(results, value).data, Number)])),
    newState: state.map((name) => Array.from(read(results, name).data, Number)),
  }
}

/** Loads the graph with the same device-specific rewrites that the trainer applies. */
async function loadSession(
  graph: Graph,
  device: GraphCase['device'],
  isLarge: boolean,
): Promise<InferenceSession> {
  if (device === 'GPU') {
    const lowered = lowerForGpu(graph, await inferShapes(graph))
    const { file, options } = specializeForGpu(writeModel(lowered, 'test', COMPILED_OPSET), 1)
    return InferenceSession.create(file, options)
  }
  const hasConvolution = graph.nodes.some(({ op }) => op === 'Conv')
  const values = hasConvolution ? listFeatureMaps(graph, await inferShapes(graph)) : []
  const written = writeModel({ ...graph, values }, 'test', COMPILED_OPSET)
  const file = await specializeForCpu(isLarge ? markLargeImages(written) : written)
  return InferenceSession.create(file, { intraOpNumThreads: 1, logSeverityLevel: 3 })
}

async function run(session: InferenceSession, feeds: Record<string, Tensor>): Promise<Map<string, Tensor>> {
  try {
    return new Map(Object.entries(await session.run(feeds)))
  } finally {
    await session.release()
  }
}

function read(results: ReadonlyMap<string, Tensor>, name: string): Tensor {
  const tensor = results.get(name)
  if (!tensor) throw new Error(`the graph has no output ${name}`)
  return tensor
}

function prepareCase({
  nodes,
  opset = COMPILED_OPSET,
  parameters,
  state = {},
  constants = {},
  outputs,
}: GraphCase): PreparedModel {
  const input: ValueInfo = { name: UNUSED, type: 'float32', shape: ['batch'] }
  const initializers = new Map(Object.entries({ ...parameters, ...state, ...constants }))
  const model = upgradeOpset({
    opset,
    inputs: [input],
    outputs: [],
    initializers,
    nodes,
    metadata: EMPTY_METADATA,
  })
  const varying = new Set([...Object.keys(parameters), ...Object.keys(state)])
  const defined = new Set([...varying, ...model.nodes.flatMap((node) => node.outputs)])
  const used = model.nodes.flatMap(({ inputs }) => inputs).filter((name) => name !== '' && !defined.has(name))
  const named = (
    values: Readonly<Record<string, TensorValue>>,
    trainable: boolean,
  ): PreparedModel['parameters'] =>
    Object.entries(values).map(([name, value]) => ({ name, value, trainable, initializer: name }))
  return {
    model: { ...model, outputs: outputs.map(({ name }) => ({ name })) },
    inputs: [input],
    output: outputs[0]?.name ?? '',
    parameters: [...named(parameters, true), ...named(state, false)],
    nodes: [...model.nodes],
    frozen: [],
    base: [],
    adapted: [],
    constants: new Set(used),
  }
}

export function toOrtTensor({ type, shape, data }: TensorValue): Tensor {
  return new Tensor(type, data, shape)
}

function floats(data: readonly number[], shape: readonly number[]): Tensor {
  return toOrtTensor(floatTensor(data, shape))
}
