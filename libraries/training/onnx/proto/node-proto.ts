/* Converts ONNX NodeProto to IR nodes. A non-standard domain or an unsupported attribute is recorded in `problem`. */
import { type AttributeProto, AttributeProto_AttributeType as Type, type NodeProto } from 'onnx-buf'

import { ModelError } from '../../errors.ts'
import { type Attribute, type Node, quote } from '../../graph/graph.ts'
import { listNodeReads } from './graph-values.ts'
import { readTensor, type TensorLimits } from './tensor-proto.ts'

const text = new TextDecoder()

/** The domain of skl2onnx's inference-only operators. It is prefixed to their `op` to avoid name clashes. */
export const ML_DOMAIN = 'ai.onnx.ml'

/** Records a problem instead of throwing, so that the compiler can report all unsupported nodes at once. */
export function readNode(proto: NodeProto, limits: TensorLimits): Node {
  const { name, output: outputs } = proto
  const op = isStandard(proto) ? proto.opType : `${proto.domain}.${proto.opType}`
  try {
    return { op, name, inputs: proto.input, outputs, attributes: readAttributes(proto, limits) }
  } catch (error) {
    if (!(error instanceof ModelError)) throw error
    return { op, name, inputs: listNodeReads(proto), outputs, attributes: {}, problem: error.message }
  }
}

function isStandard({ domain }: NodeProto): boolean {
  return domain === '' || domain === 'ai.onnx'
}

function readAttributes(proto: NodeProto, limits: TensorLimits): Node['attributes'] {
  if (!isStandard(proto) && proto.domain !== ML_DOMAIN) {
    const remedy = proto.domain.startsWith('com.microsoft')
      ? 'use the file from before ONNX Runtime optimized it'
      : 'export without custom operators'
    throw new ModelError(`its domain ${quote(proto.domain)} is not a standard ONNX domain; ${remedy}`)
  }
  // Null prototype, because attribute names are untrusted.
  const attributes = Object.create(null) as Record<string, Attribute>
  for (const attribute of proto.attribute) {
    if (Object.hasOwn(attributes, attribute.name)) {
      throw new ModelError(`it has the attribute ${quote(attribute.name)} twice`)
    }
    attributes[attribute.name] = readAttribute(attribute, limits)
  }
  return attributes
}

function readAttribute(proto: AttributeProto, limits: TensorLimits): Attribute {
  const what = `its attribute ${quote(proto.name)}`
  switch (proto.type) {
    case Type.INT:
      return { kind: 'int', value: readInteger(proto.i) }
    case Type.FLOAT:
      return { kind: 'float', value: proto.f }
    case Type.STRING:
      return { kind: 'string', value: text.decode(proto.s) }
    case Type.INTS:
      return { kind: 'ints', value: proto.ints.map((value) => readInteger(value)) }
    case Type.FLOATS:
      return { kind: 'floats', value: proto.floats }
    case Type.STRINGS:
      return { kind: 'strings', value: proto.strings.map((value) => text.decode(value)) }
    case Type.TENSOR:
      if (proto.t) return { kind: 'tensor', value: readTensor(proto.t, what, limits) }
      throw new ModelError(`${what} holds no tensor`)
    case Type.GRAPH:
      throw new ModelError(`${what} is a subgraph`)
    default:
      throw new ModelError(`${what} has the unsupported type ${Type[proto.type]}`)
  }
}

/** Clamps to ±(2^53 - 1), which still exceeds any size. Exporters write 2^63 - 1 or -2^63 to mean "to the end". */
function readInteger(value: bigint): number {
  const limit = BigInt(Number.MAX_SAFE_INTEGER)
  if (value > limit) return Number.MAX_SAFE_INTEGER
  return value < -limit ? -Number.MAX_SAFE_INTEGER : Number(value)
}
