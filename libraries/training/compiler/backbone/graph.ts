/* Builds the backbone's ONNX file. Its weights are initializers, so ONNX Runtime optimizes it as for inference. */
import { computeDigest } from '#util/digest.ts'

import { GraphBuilder } from '../../graph/builder.ts'
import { int, listValueNames } from '../../graph/graph.ts'
import { prune } from '../../graph/prune.ts'
import { type Backbone, elementCount, type TrainingManifest } from '../../manifest.ts'
import { COMPILED_OPSET, writeModel } from '../../onnx/write.ts'
import { addBaseInputs } from '../adapters/base-inputs.ts'
import { getWeightValues } from '../frontend/base-weights.ts'
import type { Discovered } from '../frontend/discover.ts'
import type { PreparedModel } from '../frontend/prepare.ts'
import { estimateArenaBytes } from '../memory/estimate.ts'
import { emitForward } from '../step/forward.ts'
import type { Cut } from './cut-point.ts'
import { selectNodes } from './prefix.ts'
import { listSampleInputs } from '../frontend/flattened-input.ts'

export interface CompiledBackbone {
  readonly file: Uint8Array
  /** The sample, for the backbone's batch size. */
  readonly input: TrainingManifest['input']
  readonly described: Omit<Backbone, 'features'>
  readonly nodes: number
  readonly multiplyAddsPerSample: number
  /** Estimated peak memory of the backbone's session. */
  readonly memoryBytes: number
}

/** While a session loads, the file, its parsed form, and the fused and reordered weights all exist. */
const WEIGHT_COPIES = 6

/** The backbone as a model of its own. Its output has one float32 row per sample, laid out as `emitInputs` reads it. */
export function isolateBackbone(
  whole: PreparedModel,
  { features }: Cut,
  discovered: Discovered,
): [PreparedModel, Discovered] {
  const tail = new GraphBuilder([...listValueNames(whole.model), ...whole.base.map(({ name }) => name)])
  const shapes = new Map(discovered.shapes)
  const types = new Map(discovered.types)
  const declare = (name: string, shape: readonly number[]): string => {
    shapes.set(name, shape)
    types.set(name, 'float32')
    return name
  }
  let rows = 1
  let size = 0
  const parts = features.map((name) => {
    const shape = shapes.get(name) ?? []
    const numbers = types.get(name) === 'float32' ? name : declare(tail.cast(name, 'float32'), shape)
    rows = shape[0] ?? 1
    size += elementCount(shape.slice(1))
    return declare(tail.add('Flatten', [numbers], { axis: int(1) }), [rows, elementCount(shape.slice(1))])
  })
  const output = declare(tail.add('Concat', parts, { axis: int(1) }, 'features'), [rows, size])
  const nodes = [...selectNodes(whole.nodes, features), ...tail.nodes]
  const read = new Set(nodes.flatMap(({ inputs }) => inputs))
  const prepared = {
    ...whole,
    model: { ...whole.model, nodes: [...whole.model.nodes, ...tail.nodes] },
    inputs: listSampleInputs(whole),
    base: whole.base.filter(({ name }) => read.has(name)),
    output,
    nodes,
    parameters: [],
    supervision: {},
  }
  return [prepared, { ...discovered, shapes, types }]
}

export async function compileBackbone(
  whole: PreparedModel,
  cut: Cut,
  discovered: Discovered,
): Promise<CompiledBackbone> {
  const [prepared, isolated] = isolateBackbone(whole, cut, discovered)
  const { builder, input, sampleWeight, batchSize } = emitForward(prepared, isolated, 'evaluation')
  const { output, base } = prepared
  const pruned = prune(builder, [{ name: output, type: 'float32', shape: builder.shape(output) }])
  const inputs = pruned.inputs.filter(({ name }) => name !== sampleWeight)
  const graph = addBaseInputs({ ...pruned, inputs }, base)
  const weights = new Map(base.flatMap(getWeightValues))
  const complete = {
    ...graph,
    inputs: graph.inputs.filter(({ name }) => !weights.has(name)),
    initializers: new Map([...graph.initializers, ...weights]),
  }
  const file = writeModel(complete, 'backbone', COMPILED_OPSET)
  return {
    file,
    input,
    described: { bytes: file.length, digest: computeDigest(file), batchSize, output },
    nodes: graph.nodes.length,
    multiplyAddsPerSample: cut.multiplyAddsPerSample,
    memoryBytes: WEIGHT_COPIES * file.length + (await estimateArenaBytes(graph, batchSize)),
  }
}
