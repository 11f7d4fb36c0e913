// Writes small ONNX files. Avoids the product's writer, so that product changes cannot alter the corpus.
import { type MessageInitShape, create, toBinary } from '@bufbuild/protobuf'
import {
  type AttributeProtoSchema,
  AttributeProto_AttributeType as AttributeType,
  ModelProtoSchema,
  type NodeProtoSchema,
  type TensorProtoSchema,
  TensorProto_DataType as DataType,
  type ValueInfoProtoSchema,
} from 'onnx-buf'

export { DataType }

type Value = MessageInitShape<typeof ValueInfoProtoSchema>
type Tensor = MessageInitShape<typeof TensorProtoSchema>
type Node = MessageInitShape<typeof NodeProtoSchema>
type Attribute = MessageInitShape<typeof AttributeProtoSchema>

export interface Graph {
  readonly inputs: Value[]
  readonly outputs: Value[]
  readonly nodes: Node[]
  readonly initializers?: Tensor[]
  readonly opset?: number
  readonly metadata?: Readonly<Record<string, string>>
}

const ML_DOMAIN = 'ai.onnx.ml'

/** Imports only the operator sets that the nodes use, as XGBoost's export does. */
export function encodeModel({
  inputs,
  outputs,
  nodes,
  initializers = [],
  opset = 17,
  metadata = {},
}: Graph): Uint8Array {
  const graph = { name: 'corpus', input: inputs, output: outputs, node: nodes, initializer: initializers }
  const domains = new Set(nodes.map(({ domain = '' }) => domain))
  const opsetImport = [...domains].map((domain) => ({
    domain,
    version: domain === ML_DOMAIN ? 1n : BigInt(opset),
  }))
  const metadataProps = Object.entries(metadata).map(([key, text]) => ({ key, value: text }))
  return toBinary(
    ModelProtoSchema,
    create(ModelProtoSchema, { irVersion: 8n, opsetImport, graph, metadataProps }),
  )
}

/** Declares a graph input or output. A string in `shape` names a dynamic dimension. */
export function value(name: string, shape: (number | string)[], elemType = DataType.FLOAT): Value {
  const dim = shape.map((size) =>
    typeof size === 'string'
      ? { value: { case: 'dimParam', value: size } as const }
      : { value: { case: 'dimValue', value: BigInt(size) } as const },
  )
  return { name, type: { value: { case: 'tensorType', value: { elemType, shape: { dim } } } } }
}

/** Creates a weight tensor with deterministic values between -0.5 and 0.5. */
export function weight(name: string, ...shape: number[]): Tensor {
  const length = shape.reduce((product, size) => product * size, 1)
  const floatData = Array.from({ length }, (_, index) => (((index * 7 + name.length * 3) % 17) - 8) / 16)
  return { name, dims: shape.map(BigInt), dataType: DataType.FLOAT, floatData }
}

export function floats(name: string, ...floatData: number[]): Tensor {
  return { name, dims: [BigInt(floatData.length)], dataType: DataType.FLOAT, floatData }
}

export function integers(name: string, ...values: number[]): Tensor {
  return { name, dims: [BigInt(values.length)], dataType: DataType.INT64, int64Data: values.map(BigInt) }
}

/** @param text a node in the form `y = MatMul x w` */
export function node(text: string, attributes: Record<string, number | number[]> = {}): Node {
  const [outputs = '', call = ''] = text.split(' = ')
  const [opType = '', ...input] = call.split(' ')
  // An underscore marks an omitted optional input or output.
  const named = (names: string[]): string[] => names.map((name) => (name === '_' ? '' : name))
  const attribute = Object.entries(attributes).map(([name, given]): Attribute =>
    typeof given === 'number'
      ? { name, type: AttributeType.INT, i: BigInt(given) }
      : { name, type: AttributeType.INTS, ints: given.map(BigInt) },
  )
  return { name: outputs, opType, input: named(input), output: named(outputs.split(' ')), attribute }
}

/** Creates a node of the domain `ai.onnx.ml`. `lists` has the attributes that are lists of floats or strings. */
export function mlNode(
  text: string,
  attributes: Record<string, number | number[]>,
  lists: Record<string, Float32Array | string[]> = {},
): Node {
  const { name: outputs = '', opType = '', input = [], output = [], attribute = [] } = node(text, attributes)
  const more = Object.entries(lists).map(([name, list]): Attribute =>
    Array.isArray(list)
      ? { name, type: AttributeType.STRINGS, strings: list.map((each) => Buffer.from(each)) }
      : { name, type: AttributeType.FLOATS, floats: [...list] },
  )
  return { name: outputs, opType, input, output, domain: ML_DOMAIN, attribute: [...attribute, ...more] }
}
