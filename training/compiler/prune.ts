/* Finalizes a graph: sets its outputs and removes the nodes that they do not depend on. */
import type { GraphBuilder } from './builder.ts'
import type { Graph } from '../model/graph.ts'
import { removeDeadNodes } from './passes/dead.ts'

export function prune({ inputs, initializers, nodes }: GraphBuilder, outputs: Graph['outputs']): Graph {
  return removeDeadNodes({ inputs, outputs, initializers, nodes })
}
