/* The optimization passes, in order. No pass changes the results. Folding and recomputation run afterwards. */
import type { Graph } from '../../graph/graph.ts'
import { mergeDuplicateNodes } from './duplicates.ts'
import { removeDeadNodes } from '../../graph/dead-code.ts'
import { sinkTransposes } from './transposes.ts'

export type Pass = (graph: Graph) => Graph

export const PASSES: Readonly<Record<string, Pass>> = {
  transpositions: sinkTransposes,
  repetition: mergeDuplicateNodes,
  dead: removeDeadNodes,
}

export function optimizeGraph(graph: Graph, passes: Iterable<Pass> = Object.values(PASSES)): Graph {
  let result = graph
  for (const pass of passes) result = pass(result)
  return result
}
