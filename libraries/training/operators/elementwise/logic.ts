/* Non-differentiable operators that models use to compute masks and indices from data. */
import { int, type Node } from '../../graph/graph.ts'
import { toDataType } from '../../onnx/proto/tensor-proto.ts'
import { emitAsIs, type Emitter, emitReplacement, input, type Operator, output } from '../common/operator.ts'

const nonDifferentiable: Operator = {
  emit: (node, emitter) => {
    emitAsIs(node, emitter)
    return () => []
  },
}

/** Passes the gradient through. The backward pass requests this gradient only for float-to-float casts. */
function emitCast(node: Node, emitter: Emitter): (dy: string) => (() => string)[] {
  const to = int(toDataType(emitter.type(output(node))))
  emitReplacement(node, emitter, { op: 'Cast', inputs: [input(node, 0)], attributes: { to } })
  return (dy) => [() => dy]
}

export const NON_DIFFERENTIABLE: ReadonlySet<string> = new Set(
  'And ArgMax ArgMin Ceil Equal Floor Greater GreaterOrEqual IsInf IsNaN Less LessOrEqual Mod Not OneHot Or Round Sign Xor'.split(
    ' ',
  ),
)

export const logic: Record<string, Operator> = {
  ...Object.fromEntries([...NON_DIFFERENTIABLE].map((op) => [op, nonDifferentiable])),
  Cast: { emit: emitCast },
  CastLike: { emit: emitCast },
}
