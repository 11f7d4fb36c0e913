/*
 * Builds a version's .tflite form from its ONNX file. The two compute the same function by construction: the ONNX
 * graph must be exactly the translation of the remembered source, plus nodes that are translated the other way. An
 * ONNX file that was edited after the import fails this check, whatever its metadata claims.
 */
import { toBinary } from '@bufbuild/protobuf'
import { type GraphProto, type NodeProto, NodeProtoSchema, type ValueInfoProto } from 'onnx-buf'

import { ModelError } from '../errors.ts'
import { quote } from '../graph/graph.ts'
import { writeNode } from '../onnx/proto/graph-proto.ts'
import { DATA_KEY, NOTICE_KEY, readMetadata, withMetadata } from '../onnx/proto/metadata.ts'
import { readNode } from '../onnx/proto/node-proto.ts'
import { toDataType } from '../onnx/proto/tensor-proto.ts'
import { decodeModel, DEFAULT_LIMITS } from '../onnx/read.ts'
import { AddedOperators } from './added-operators.ts'
import { listPorts, listTensors, type Port, type Tensor, type TfliteModel } from './file/model.ts'
import { readTflite } from './file/read.ts'
import { writeTflite } from './file/write.ts'
import { applyRecipe, FORM_KEY, type Piece, SOURCE_KEY, writeOmission, writeRecipe } from './recipe.ts'
import { isSupported, OPSET, translate } from './translate.ts'

/**
 * Records the .tflite form, or the reason why there can be none. Call it after the last change to a version. Returns
 * the same array if the model has no .tflite origin.
 */
export function withTfliteForm(onnx: Uint8Array): Uint8Array {
  if ([FORM_KEY, SOURCE_KEY].every((key) => readMetadata(onnx, key) === undefined)) return onnx
  // The entry always comes last, so a version that is admitted again keeps its digest.
  return withMetadata(onnx, FORM_KEY, describeForm(onnx))
}

function describeForm(onnx: Uint8Array): string {
  try {
    return writeRecipe(buildForm(onnx))
  } catch (error) {
    if (error instanceof ModelError) return writeOmission(error.message)
    throw error
  }
}

function buildForm(onnx: Uint8Array): Piece[] {
  const { graph, opsetImport } = decodeModel(onnx)
  const stored = applyRecipe(onnx, SOURCE_KEY)
  if (!graph || !stored) throw editedError(`it has lost its metadata ${SOURCE_KEY}`)
  if (!opsetImport.some(({ domain, version }) => domain === '' && version === BigInt(OPSET)))
    throw editedError('it has another opset')
  const source = readTflite(stored, isSupported)
  const weights = findWeights(source, graph)
  const model = extend(source, graph, locateSource(source, weights, graph))
  // A device needs the classes and thresholds, so the .tflite file has the description too.
  const described = [DATA_KEY, NOTICE_KEY].flatMap((name) => {
    const text = readMetadata(onnx, name)
    return text === undefined ? [] : { name, data: Buffer.from(text) }
  })
  return writeTflite({ ...model, metadata: [...model.metadata, ...described] }, weights)
}

function editedError(evidence: string): ModelError {
  return new ModelError(
    `the ONNX file was edited after its import from TensorFlow Lite (${evidence}); to publish both forms, make the ` +
      'change in the original model and use its .tflite file as the source',
  )
}

function findWeights(source: TfliteModel, graph: GraphProto): Set<Tensor> {
  const constants = listTensors(source).filter(({ data }) => data)
  const byName = Map.groupBy(constants, ({ name }) => name)
  const weights = graph.initializer.map(({ name, dims, dataType, rawData }) => {
    const [tensor, other] = byName.get(name) ?? []
    const hasForm =
      tensor?.type === 'float32' && dataType === toDataType('float32') && tensor.shape.join() === dims.join()
    if (!hasForm || other || tensor.data?.length !== rawData.length)
      throw editedError(`initializer ${quote(name)} is new, or has another shape or type`)
    return tensor
  })
  return new Set(weights)
}

/** The nodes of the source within the ONNX graph, and the values that they read and compute. */
interface Block {
  readonly start: number
  readonly end: number
  readonly reads: readonly string[]
  readonly results: readonly string[]
}

function locateSource(source: TfliteModel, weights: ReadonlySet<Tensor>, graph: GraphProto): Block {
  const { inputs, outputs, nodes } = translate(source, weights)
  const start = graph.node.findIndex(({ output }) => output[0] === nodes[0]?.outputs[0])
  const found = start < 0 ? [] : graph.node.slice(start, start + nodes.length)
  if (found.length < nodes.length) throw editedError('it lacks nodes')
  const firstEnd = nodes.length - outputs.length
  const encode = (node: NodeProto): Uint8Array => toBinary(NodeProtoSchema, node)
  for (const [index, expected] of nodes.map(writeNode).entries()) {
    const actual = found[index] ?? expected
    if (index < inputs.length) expected.input = actual.input.slice(0, 1)
    if (index >= firstEnd) expected.output = actual.output.slice(0, 1)
    if (Buffer.compare(encode(actual), encode(expected)) !== 0)
      throw editedError(`node ${start + index}, ${actual.opType}, differs`)
  }
  return {
    start,
    end: start + nodes.length,
    reads: found.slice(0, inputs.length).map(({ input }) => input[0] ?? ''),
    results: found.slice(firstEnd).map(({ output }) => output[0] ?? ''),
  }
}

/** Surrounds the source's operators with those of the ONNX nodes outside `block`. */
function extend(source: TfliteModel, graph: GraphProto, block: Block): TfliteModel {
  const [ownInputs, ownOutputs] = [listPorts(source, 'inputs'), listPorts(source, 'outputs')]
  const list = (ports: readonly { name: string }[]): string => JSON.stringify(ports.map(({ name }) => name))
  const firstOutputs = graph.output.slice(0, ownOutputs.length)
  if (list(ownInputs) !== list(graph.input) || list(ownOutputs) !== list(firstOutputs))
    fail('it has other inputs or outputs')
  const added = new AddedOperators()
  const valueOf = (name = ''): Tensor => added.values.get(name) ?? fail(`value ${quote(name)} is undefined`)
  const inputs = ownInputs.map(({ name, tensor }, index) => ({
    name,
    tensor: resize(tensor, graph.input[index]),
  }))
  for (const { name, tensor } of inputs) added.values.set(name, tensor)
  for (const node of graph.node.slice(0, block.start)) added.add(readNode(node, DEFAULT_LIMITS))

  const replaced = new Map(ownInputs.map(({ tensor }, index) => [tensor, valueOf(block.reads[index])]))
  // Clients may look tensors up by name, so an output's name moves to the operator that now computes it.
  const finalNames = new Map<string | undefined, string>()
  for (const [index, { name, tensor }] of ownOutputs.entries()) {
    const result = block.results[index] ?? ''
    if (result !== name && !replaced.has(tensor)) replaced.set(tensor, { ...tensor, name: result })
    finalNames.set(name, tensor.name)
    added.values.set(result, replaced.get(tensor) ?? tensor)
  }
  const replace = (tensor: Tensor): Tensor => replaced.get(tensor) ?? tensor
  for (const operator of source.operators) {
    const operands = operator.inputs.map((tensor) => tensor && replace(tensor))
    added.operators.push({ ...operator, inputs: operands, outputs: operator.outputs.map(replace) })
  }
  for (const node of graph.node.slice(block.end))
    added.add(readNode(node, DEFAULT_LIMITS), finalNames.get(node.output[0]))

  const outputs = graph.output.map(({ name }) => ({ name, tensor: valueOf(name) }))
  return {
    ...source,
    operators: added.operators,
    inputs: inGraphOrder(source.inputs, ownInputs, inputs),
    outputs: inGraphOrder(source.outputs, ownOutputs, outputs),
    signature: source.signature && { key: source.signature.key, inputs, outputs },
  }
}

function fail(evidence: string): never {
  throw editedError(evidence)
}

/** One-hot encoding narrows an input. A size that the source leaves open stays open. */
function resize(tensor: Tensor, info: ValueInfoProto | undefined): Tensor {
  const type = info?.type?.value.case === 'tensorType' ? info.type.value.value : undefined
  const dims = type?.shape?.dim ?? []
  if (type?.elemType !== toDataType(tensor.type) || dims.length !== tensor.shape.length)
    fail(`input ${quote(tensor.name)} has another type or rank`)
  const shape = dims.map(({ value }, axis) => {
    if (tensor.shape[axis] === -1) return -1
    const isValid = value.case === 'dimValue' && value.value > 0n && value.value < 2n ** 31n
    return isValid ? Number(value.value) : fail(`input ${quote(tensor.name)} has another shape`)
  })
  return shape.join() === tensor.shape.join() ? tensor : { name: tensor.name, type: tensor.type, shape }
}

/** A signature sorts its names, but clients without one go by position in the graph. Added outputs come last. */
function inGraphOrder(order: readonly Tensor[], before: readonly Port[], after: readonly Port[]): Tensor[] {
  const kept = order.map(
    (tensor) => after[before.findIndex((port) => port.tensor === tensor)]?.tensor ?? tensor,
  )
  return [...kept, ...after.slice(before.length).map(({ tensor }) => tensor)]
}
