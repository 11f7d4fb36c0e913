/* Operators that ONNX does not have. compiler/frontend/stable-loss.ts puts them into a model's own loss. */
import { getInt } from '../../graph/graph.ts'
import { emitReplacement, input, type Operator, output } from '../common/operator.ts'

export const LOG_SIGMOID = 'tributary.LogSigmoid'
export const SAFE_ROOT = 'tributary.SafeRoot'

/** log(sigmoid(sign · x)) */
const logSigmoid: Operator = {
  emit: (node, emitter) => {
    const { builder } = emitter
    const sign = getInt(node, 'sign', 1)
    const negated = builder.add('Mul', [input(node, 0), builder.scalar(-sign)])
    emitReplacement(node, emitter, { op: 'Neg', inputs: [builder.add('Softplus', [negated])] })
    return (dy) => [
      () => {
        const slope = builder.add('Mul', [builder.add('Sigmoid', [negated]), builder.scalar(sign)])
        return builder.add('Mul', [dy, slope])
      },
    ]
  },
}

/** √x, with a slope of 0 at 0. */
const safeRoot: Operator = {
  emit: (node, emitter) => {
    const { builder } = emitter
    emitReplacement(node, emitter, { op: 'Sqrt', inputs: [input(node, 0)] })
    return (dy) => [
      () => {
        const slope = builder.add('Div', [builder.add('Mul', [dy, builder.scalar(0.5)]), output(node)])
        const zero = builder.scalar(0)
        return builder.add('Where', [builder.add('Equal', [output(node), zero]), zero, slope])
      },
    ]
  },
}

export const STABLE_OPERATORS: ReadonlyMap<string, Operator> = new Map([
  [LOG_SIGMOID, logSigmoid],
  [SAFE_ROOT, safeRoot],
])
