/* Translates the ONNX nodes that data settings add (training/data/) into TensorFlow Lite operators. */
import { ModelError } from '../errors.ts'
import { describeNode, getInt, getInts, type Node, type TensorValue } from '../graph/graph.ts'
import { elementCount } from '../manifest.ts'
import { toDataType } from '../onnx/proto/tensor-proto.ts'
import { constantTensor, type Operator, readValues, type Tensor } from './file/model.ts'

const ARITHMETIC: Readonly<Record<string, string>> = { Add: 'ADD', Sub: 'SUB', Mul: 'MUL', Div: 'DIV' }
/** TensorFlow Lite Micro broadcasts comparisons and selections over at most this many axes. */
const MAX_RANK = 5

type Result = Pick<Tensor, 'type' | 'shape'> & Pick<Operator, 'name' | 'inputs' | 'options'>

/** Collects operators in order. Throws a ModelError for a node that no data setting adds. */
export class AddedOperators {
  readonly operators: Operator[] = []
  /** The tensor of each ONNX value. */
  readonly values = new Map<string, Tensor>()
  /** An anomaly score flattens its target first, and then an output of the same size. */
  #flatSize = -1

  /** @param name the name of the output tensor, if it differs from the ONNX value's */
  add(node: Node, name = node.outputs[0] ?? ''): void {
    const inputs = node.inputs.map((input) => this.values.get(input) ?? unsupported(node))
    this.values.set(node.outputs[0] ?? '', fold(node, inputs, name) ?? this.#emit(node, inputs, name))
  }

  #emit(node: Node, inputs: readonly Tensor[], name: string): Tensor {
    const { type, shape, ...operator } = this.#translate(node, inputs) ?? unsupported(node)
    if (shape.length > MAX_RANK) unsupported(node)
    const output = { name, type, shape }
    this.operators.push({ ...operator, version: 1, outputs: [output] })
    return output
  }

  #translate(node: Node, inputs: readonly Tensor[]): Result | undefined {
    const [first] = inputs
    if (!first) return undefined
    if (node.op === 'Flatten') return getInt(node, 'axis', 1) === 1 ? this.#flatten(node, first) : undefined
    if (node.op === 'Gather') return gatherColumns(node, first, inputs[1])
    if (node.op === 'ReduceMean') return averageRows(node, first, inputs[1])
    return translateElementwise(node, inputs, first)
  }

  #flatten(node: Node, input: Tensor): Result | undefined {
    const [batch = 1, ...sample] = input.shape
    if (!sample.includes(-1)) this.#flatSize = elementCount(sample)
    if (this.#flatSize < 0) return undefined
    const sizes = constantTensor(`${node.outputs[0]}.shape`, [2], Int32Array.of(-1, this.#flatSize))
    return { name: 'RESHAPE', inputs: [input, sizes], type: input.type, shape: [batch, this.#flatSize] }
  }
}

function translateElementwise(node: Node, inputs: readonly Tensor[], first: Tensor): Result | undefined {
  const shape = broadcast(inputs)
  const arithmetic = Object.hasOwn(ARITHMETIC, node.op) ? ARITHMETIC[node.op] : undefined
  if (arithmetic !== undefined) return { name: arithmetic, inputs, options: {}, type: first.type, shape }
  if (node.op === 'IsNaN') return { name: 'NOT_EQUAL', inputs: [first, first], type: 'bool', shape }
  if (node.op === 'Equal') return { name: 'EQUAL', inputs, type: 'bool', shape }
  if (node.op === 'Where') return { name: 'SELECT_V2', inputs, type: inputs[1]?.type ?? 'float32', shape }
  return isCastToFloat(node) ? { name: 'CAST', inputs, type: 'float32', shape } : undefined
}

function gatherColumns(node: Node, input: Tensor, indices: Tensor | undefined): Result | undefined {
  if (getInt(node, 'axis', 0) !== -1 || !indices?.data || indices.type !== 'int32') return undefined
  const shape = [...input.shape.slice(0, -1), ...indices.shape]
  return {
    name: 'GATHER',
    inputs: [input, indices],
    options: { axis: input.shape.length - 1 },
    type: input.type,
    shape,
  }
}

function averageRows(node: Node, input: Tensor, axes: Tensor | undefined): Result | undefined {
  const isOverRows = axes && readValues(axes).join() === '1' && input.shape.length === 2
  if (!isOverRows || getInt(node, 'keepdims', 1) !== 0 || getInts(node, 'axes')) return undefined
  return {
    name: 'MEAN',
    inputs: [input, axes],
    options: {},
    type: input.type,
    shape: input.shape.slice(0, 1),
  }
}

function isCastToFloat(node: Node): boolean {
  return node.op === 'Cast' && getInt(node, 'to', 0) === toDataType('float32')
}

/** Returns the node's output if it is a constant. */
function fold(node: Node, [input]: readonly Tensor[], name: string): Tensor | undefined {
  const { value } = node.attributes
  if (node.op === 'Constant' && value?.kind === 'tensor') return toConstant(name, value.value)
  if (!isCastToFloat(node) || !input?.data) return undefined
  return constantTensor(name, input.shape, Float32Array.from<number | bigint>(readValues(input), Number))
}

function toConstant(name: string, { type, shape, data }: TensorValue): Tensor | undefined {
  if (data instanceof Float32Array) return constantTensor(name, shape, data)
  if (data instanceof BigInt64Array) return constantTensor(name, shape, Int32Array.from(data, Number))
  return type === 'bool' && data instanceof Uint8Array ? { name, type, shape, data } : undefined
}

function broadcast(tensors: readonly Tensor[]): number[] {
  const rank = Math.max(...tensors.map(({ shape }) => shape.length))
  return Array.from({ length: rank }, (_, axis) => {
    const sizes = tensors.map(({ shape }) => shape.at(axis - rank) ?? 1)
    return sizes.find((size) => size > 1) ?? Math.min(...sizes)
  })
}

function unsupported(node: Node): never {
  throw new ModelError(`${describeNode(node)} cannot be added to the .tflite file`)
}
