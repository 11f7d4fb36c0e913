/*
 * Builds a version's .tflite form from its ONNX file. The two compute the same function by construction: the ONNX
 * graph must be exactly the translation of the remembered source, plus nodes that are translated the other way. An
 * ONNX file that was edited after the import fails this check, whatever its metadata claims.
 */
import type { GraphProto, ValueInfoProto } from 'onnx-buf'

import { ModelError } from '../errors.ts'
import { quote } from '../graph/graph.ts'
import { DATA_KEY, NOTICE_KEY, readMetadata, withMetadata } from '../onnx/proto/metadata.ts'
import { readNode } from '../onnx/proto/node-proto.ts'
import { toDataType } from '../onnx/proto/tensor-proto.ts'
import { DEFAULT_LIMITS } from '../onnx/read.ts'
import { AddedOperators } from './added-operators.ts'
import { listPorts, type Port, type Tensor, type TfliteModel } from './file/model.ts'
import { readTflite } from './file/read.ts'
import { writeTflite } from './file/write.ts'
import { type Block, editedError, findWeights, locateSource, readImported } from './match-source.ts'
import { readRecord } from './quantized/record.ts'
import { FORM_KEY, type Piece, SOURCE_KEY, writeOmission, writeRecipe } from './recipe.ts'
import { isSupported } from './translate.ts'

/**
 * Records the .tflite form, or the reason why there can be none. Call it after the last change to a version. Returns
 * the same array unless the model descends from a float32 .tflite file.
 */
export function withTfliteForm(onnx: Uint8Array): Uint8Array {
  if ([FORM_KEY, SOURCE_KEY].every((key) => readMetadata(onnx, key) === undefined)) return onnx
  if (readRecord(onnx)) return onnx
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
  const { graph, stored } = readImported(onnx, SOURCE_KEY)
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

/** Surrounds the source's operators with those of the ONNX nodes outside `block`. */
function extend(source: TfliteModel, graph: GraphProto, block: Block): TfliteModel {
  const ownInputs = listPorts(source, 'inputs')
  const ownOutputs = listPorts(source, 'outputs')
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
