/*
 * QuantizeLinear and DequantizeLinear as plain arithmetic, forward only. ONNX Runtime's optimizer would otherwise move
 * them across other nodes, and produces an invalid graph when it does so with int8 in opset 21.
 */
import { getInt, int, NARROW_RANGES, type Node } from '../graph/graph.ts'
import { toDataType } from '../onnx/proto/tensor-proto.ts'
import {
  type Emitter,
  emitReplacement,
  input,
  type Operator,
  output,
  positiveAxis,
} from './common/operator.ts'

/** Returns the scale and the zero point as float32 values that broadcast over the input. */
function emitScaleAndZero(node: Node, { builder, shape }: Emitter): [string, string] {
  const sizes = shape(input(node, 0))
  const axis = positiveAxis(getInt(node, 'axis', 1), sizes.length)
  const along = (name: string): string => {
    const value = builder.cast(name, 'float32')
    const [count] = shape(name)
    return count === undefined
      ? value
      : builder.reshape(
          value,
          sizes.map((_, at) => (at === axis ? count : 1)),
        )
  }
  return [along(input(node, 1)), input(node, 2) === '' ? builder.scalar(0) : along(input(node, 2))]
}

const quantize: Operator = {
  emit: (node, emitter) => {
    const { builder } = emitter
    const type = emitter.type(output(node))
    const [scale, zero] = emitScaleAndZero(node, emitter)
    const steps = builder.add('Round', [builder.add('Div', [builder.cast(input(node, 0), 'float32'), scale])])
    const bounds = (NARROW_RANGES[type] ?? []).map((bound) => builder.scalar(bound))
    const inputs = [builder.add('Clip', [builder.add('Add', [steps, zero]), ...bounds])]
    emitReplacement(node, emitter, { op: 'Cast', inputs, attributes: { to: int(toDataType(type)) } })
    return () => []
  },
}

const dequantize: Operator = {
  emit: (node, emitter) => {
    const { builder } = emitter
    const [scale, zero] = emitScaleAndZero(node, emitter)
    const steps = builder.add('Sub', [builder.cast(input(node, 0), 'float32'), zero])
    emitReplacement(node, emitter, { op: 'Mul', inputs: [steps, scale] })
    return () => []
  },
}

/** Returns undefined for other operators, and for quantization in blocks. */
export function findQuantization(node: Node): Operator | undefined {
  if (getInt(node, 'block_size', 0) !== 0) return undefined
  if (node.op === 'QuantizeLinear') return quantize
  return node.op === 'DequantizeLinear' ? dequantize : undefined
}
