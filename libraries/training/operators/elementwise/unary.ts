/* Helper for unary operators. Their gradient is a function of the input x, the output y and its gradient dy. */
import type { GraphBuilder } from '../../graph/builder.ts'
import type { Node } from '../../graph/graph.ts'
import { emitAsIs, type Emitter, input, type Operator } from '../common/operator.ts'

export interface UnaryValues {
  dy: string
  x: string
  y: string
  builder: GraphBuilder
}

export type UnaryGradient = (values: UnaryValues, node: Node, emitter: Emitter) => string

export function unary(gradient: UnaryGradient): Operator {
  return {
    emit: (node, emitter) => {
      const y = emitAsIs(node, emitter)
      const values = { x: input(node, 0), y, builder: emitter.builder }
      return (dy) => [() => gradient({ ...values, dy }, node, emitter)]
    },
  }
}
