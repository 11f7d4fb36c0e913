/* Dropout. The host supplies the random numbers, so a seed gives the same training on any runtime. */
import { ModelError } from '../errors.ts'
import { describeNode, type Node } from '../graph/graph.ts'
import { type Emitter, emitReplacement, input, type Operator } from './common/operator.ts'

const DEFAULT_RATIO = 0.5

const dropoutOperator: Operator = {
  emit: (node, emitter) => {
    const { builder } = emitter
    const x = input(node, 0)
    const ratio = getRatio(node, emitter)
    if (emitter.mode === 'evaluation' || ratio === 0) {
      emitReplacement(node, emitter, { op: 'Identity', inputs: [x] })
      return (dy) => [() => dy]
    }
    const keepMask = builder.add('GreaterOrEqual', [emitter.uniform(emitter.shape(x)), builder.scalar(ratio)])
    const factor = builder.add('Mul', [builder.cast(keepMask, 'float32'), builder.scalar(1 / (1 - ratio))])
    emitReplacement(node, emitter, { op: 'Mul', inputs: [x, factor] })
    return (dy) => [() => builder.add('Mul', [dy, factor])]
  },
}

function getRatio(node: Node, { constant }: Emitter): number {
  if (input(node, 1) === '') return DEFAULT_RATIO
  const ratio = Number(constant(input(node, 1))?.data[0] ?? NaN)
  if (ratio >= 0 && ratio < 1) return ratio
  throw new ModelError(`${describeNode(node)}: its ratio is ${ratio}, expected a constant from 0 to below 1`)
}

export const dropout: Record<string, Operator> = { Dropout: dropoutOperator }
