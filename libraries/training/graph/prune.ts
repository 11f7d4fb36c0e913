/* Finalizes a graph: sets its outputs and removes the nodes that they do not depend on. */
import type { GraphBuilder } from './builder.ts'
import type { Graph } from './graph.ts'
import { removeDeadNodes } from './dead-code.ts'

export function prune({ inputs, initializers, nodes }: GraphBuilder, outputs: Graph['outputs']): Graph {
  return removeDeadNodes({ inputs, outputs, initializers, nodes })
}
