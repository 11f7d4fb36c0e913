/*
 * Reads an untrusted ONNX file. Throws a ModelError if the file is too large or has external data, cycles, or undefined
 * or duplicate values. An unsupported node does not throw; its `problem` field is set instead.
 */
import { fromBinary } from '@bufbuild/protobuf'
import { type ModelProto, ModelProtoSchema, type ValueInfoProto } from 'onnx-buf'

import { ModelError } from '../errors.ts'
import { type ExporterMetadata, readExporterMetadata } from './exporter-metadata.ts'
import { type Graph, type Node, quote, type TensorValue, type ValueInfo } from '../graph/graph.ts'
import { attachLoss, findLossGraph, type LossNames } from './loss-graph.ts'
import { tryTensorRecord } from './tensor-record.ts'
import { unrollLoops } from './unroll.ts'
import { MAX_MODEL_BYTES } from './max-model-bytes.ts'
import { DATA_KEY } from './proto/metadata.ts'
import { ML_DOMAIN, readNode } from './proto/node-proto.ts'
import { describeTensor, toElementType, readTensor, type TensorLimits } from './proto/tensor-proto.ts'
import { findConstantWeights } from './proto/constant-weights.ts'
import { raiseTreeOpset } from './proto/tree-opset.ts'
import { scanModel } from './proto/wire-scan.ts'

export interface ModelLimits extends TensorLimits {
  bytes: number
  nodes: number
  initializers: number
  outputs: number
  nameLength: number
  /** Maximum number of floats stored outside raw_data. */
  floats: number
  /** Maximum number of protobuf fields and integer list elements. */
  tokens: number
}

export const DEFAULT_LIMITS: ModelLimits = {
  bytes: MAX_MODEL_BYTES,
  nodes: 20_000,
  initializers: 20_000,
  outputs: 64,
  nameLength: 512,
  rank: 8,
  elements: 64 * 2 ** 20,
  floats: 16 * 2 ** 20,
  tokens: 2 * 2 ** 20,
}

export const OPSETS = { lowest: 11, highest: 24 }
const IR_VERSIONS = { lowest: 3, highest: 13 }

export interface Model extends Graph {
  opset: number
  /** The opset of the original file. Set only after the nodes have been upgraded. */
  exportedOpset?: number
  metadata: ExporterMetadata
  /** The JSON text of the file's data description. */
  dataDescription?: string
  /** Set if the file stores a loss beside its graph (loss-graph.ts). `read` returns the model with that loss. */
  storedLoss?: LossNames & { read: () => Model }
}

/** Decodes the protobuf within the size limits, without further validation. It may raise the opset of a tree ensemble. */
export function decodeModel(bytes: Uint8Array, limits: ModelLimits = DEFAULT_LIMITS): ModelProto {
  if (bytes.length === 0) throw new ModelError('the model has 0 bytes; expected an ONNX file')
  if (bytes.length > limits.bytes) {
    throw new ModelError(`the model has ${bytes.length} bytes; the limit is ${limits.bytes}`)
  }
  scanModel(bytes, limits)
  const proto = parseProtobuf(bytes)
  // Throws for any training_info that this release did not write.
  findLossGraph(proto)
  raiseTreeOpset(proto, OPSETS.lowest)
  return proto
}

function parseProtobuf(bytes: Uint8Array): ModelProto {
  try {
    return fromBinary(ModelProtoSchema, bytes, { readUnknownFields: false })
  } catch (error) {
    throw new ModelError(
      `the bytes are not an ONNX model: ${error instanceof Error ? error.message : 'unknown'}`,
    )
  }
}

/** Decodes the model and unrolls its static loops. Compiling and publishing both start from this form. */
export function decodeAndUnroll(bytes: Uint8Array, limits: ModelLimits = DEFAULT_LIMITS): ModelProto {
  return unroll(decodeModel(bytes, limits), limits)
}

/** Like `decodeAndUnroll`, but with the file's stored loss as part of the graph. */
export function decodeWithLoss(bytes: Uint8Array, limits: ModelLimits = DEFAULT_LIMITS): ModelProto {
  const proto = decodeModel(bytes, limits)
  attachLoss(proto)
  return unroll(proto, limits)
}

function unroll(proto: ModelProto, limits: ModelLimits): ModelProto {
  const keep = new Set(tryTensorRecord(proto).record?.names)
  if (proto.graph) unrollLoops(proto.graph, { nodes: limits.nodes, opset: getOpset(proto), keep })
  return proto
}

export function readModel(bytes: Uint8Array, limits: Partial<ModelLimits> = {}): Model {
  const all = { ...DEFAULT_LIMITS, ...limits }
  const proto = decodeAndUnroll(bytes, all)
  const model = toModel(proto, all)
  const stored = findLossGraph(proto)
  if (!stored) return model
  const [output = ''] = stored.output.map(({ name }) => name)
  const labels = stored.input.map(({ name }) => name)
  return { ...model, storedLoss: { output, labels, read: () => toModel(decodeWithLoss(bytes, all), all) } }
}

function toModel(proto: ModelProto, all: ModelLimits): Model {
  const opset = readVersions(proto)
  const { graph } = proto
  if (!graph) throw new ModelError('the model has no graph; expected an ONNX inference model')
  checkCount('nodes', graph.node.length, all.nodes)
  checkCount('initializers', graph.initializer.length, all.initializers)
  checkCount('outputs', graph.output.length, all.outputs)

  const initializers = new Map<string, TensorValue>()
  for (const tensor of graph.initializer) {
    checkName(tensor.name, 'an initializer', all)
    if (initializers.has(tensor.name)) {
      throw new ModelError(`${describeTensor(tensor.name)} occurs twice; names are unique`)
    }
    initializers.set(tensor.name, readTensor(tensor, describeTensor(tensor.name), all))
  }
  const nodes = extractConstantWeights(
    graph.node.map((node) => readNode(node, all)),
    findConstantWeights(graph),
    initializers,
  )
  // Old exporters also list initializers as inputs; exclude them.
  const inputs = graph.input.filter(({ name }) => !initializers.has(name))
  const described = proto.metadataProps.find(({ key }) => key === DATA_KEY)
  const model: Model = {
    opset,
    inputs: inputs.map((info) => readValueInfo(info, 'input', all)),
    outputs: graph.output.map(({ name }) => ({ name })),
    initializers,
    nodes,
    metadata: readExporterMetadata(proto),
    ...(described && { dataDescription: described.value }),
  }
  checkNames(model, all)
  return model
}

/** Moves weights from Constant nodes to initializers. The emptied nodes remain so that node indices do not change. */
function extractConstantWeights(
  nodes: readonly Node[],
  weights: ReadonlyMap<string, unknown>,
  initializers: Map<string, TensorValue>,
): readonly Node[] {
  return nodes.map((node) => {
    const [name = ''] = node.outputs
    const value = weights.has(name) ? node.attributes['value'] : undefined
    if (value?.kind !== 'tensor' || initializers.has(name)) return node
    initializers.set(name, value.value)
    return { ...node, outputs: [], attributes: {} }
  })
}

function readVersions(proto: ModelProto): number {
  const ir = Number(proto.irVersion)
  if (ir < IR_VERSIONS.lowest || ir > IR_VERSIONS.highest) {
    throw new ModelError(`ir_version is ${ir}; supported are ${IR_VERSIONS.lowest} to ${IR_VERSIONS.highest}`)
  }
  const opset = getOpset(proto)
  if (opset < OPSETS.lowest || opset > OPSETS.highest) {
    const found = opset === 0 ? 'opset_import does not name the default domain' : `opset is ${opset}`
    const isLinear = proto.graph?.node.some(
      ({ domain, opType }) => domain === ML_DOMAIN && opType.startsWith('Linear'),
    )
    const remedy = isLinear
      ? 'convert this scikit-learn model with "tributary model pack model.onnx --out packed.onnx"'
      : 'export with one of these, or convert the file with onnx.version_converter.convert_version(model, 21)'
    throw new ModelError(`${found}; supported are opsets ${OPSETS.lowest} to ${OPSETS.highest}: ${remedy}`)
  }
  return opset
}

/** Returns the opset of the default domain, or 0 if the file does not import it. */
function getOpset({ opsetImport }: ModelProto): number {
  return Number(opsetImport.find(({ domain }) => domain === '' || domain === 'ai.onnx')?.version ?? 0n)
}

function readValueInfo(info: ValueInfoProto, role: string, limits: ModelLimits): ValueInfo {
  checkName(info.name, `an ${role}`, limits)
  const what = `${role} ${quote(info.name)}`
  const type = info.type?.value
  if (type?.case !== 'tensorType') throw new ModelError(`${what} is not a tensor; only tensors are supported`)
  if (!type.value.shape) throw new ModelError(`${what} has no shape; export with a shape, batch first`)
  const { dim } = type.value.shape
  if (dim.length > limits.rank) {
    throw new ModelError(`${what} has ${dim.length} dimensions; the limit is ${limits.rank}`)
  }
  // Some exporters write a dynamic dimension as -1.
  const shape = dim.map(({ value }) => {
    if (value.case !== 'dimValue') return value.value ?? ''
    return value.value === -1n ? '' : Number(value.value)
  })
  return { name: info.name, type: toElementType(type.value.elemType, what), shape }
}

/** Checks that every value is defined exactly once, before it is used. */
function checkNames(model: Model, limits: ModelLimits): void {
  const defined = new Set<string>(model.initializers.keys())
  const define = (name: string, what: string): void => {
    checkName(name, what, limits)
    if (defined.has(name)) {
      // PyTorch names a value after its operator, such as mean, even if a buffer has that name.
      const remedy = model.initializers.has(name) ? '; rename the buffer or parameter, and export again' : ''
      throw new ModelError(`value ${quote(name)} is defined twice (again by ${what})${remedy}`)
    }
    defined.add(name)
  }
  for (const { name } of model.inputs) define(name, 'a graph input')
  for (const node of model.nodes) {
    const what = `node ${quote(node.name)} (${node.op})`
    for (const input of node.inputs) {
      if (input !== '' && !defined.has(input)) {
        throw new ModelError(
          `${what} uses ${quote(input)}, which no earlier node defines; nodes must be topologically sorted and acyclic`,
        )
      }
    }
    for (const output of node.outputs) if (output !== '') define(output, what)
  }
  for (const { name } of model.outputs) {
    if (!defined.has(name)) throw new ModelError(`graph output ${quote(name)} is not defined by any node`)
  }
}

function checkName(name: string, what: string, limits: ModelLimits): void {
  if (name === '') throw new ModelError(`${what} has an empty name`)
  if (name.length > limits.nameLength) {
    throw new ModelError(`${what} has a name of ${name.length} characters; the limit is ${limits.nameLength}`)
  }
}

function checkCount(what: string, count: number, limit: number): void {
  if (count > limit) throw new ModelError(`the model has ${count} ${what}; the limit is ${limit}`)
}
