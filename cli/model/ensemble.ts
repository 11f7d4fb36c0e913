// Describes a tree ensemble, whose values are the attributes of its operator and not parameters.
import { sumBy } from '#util/sum.ts'
import type { Node } from '#training/graph/graph.ts'
import type { Model } from '#training/onnx/read.ts'

export interface Ensemble {
  trees: number
  leaves: number
}

const OPERATORS = ['ai.onnx.ml.TreeEnsembleRegressor', 'ai.onnx.ml.TreeEnsembleClassifier']

/** Returns undefined if the model has no trees. */
export function describeEnsemble({ nodes }: Model): Ensemble | undefined {
  const ensembles = nodes.filter(({ op }) => OPERATORS.includes(op))
  if (ensembles.length === 0) return undefined
  return {
    trees: sumBy(ensembles, (node) => new Set(readList(node, 'nodes_treeids')).size),
    leaves: sumBy(
      ensembles,
      (node) => readList(node, 'nodes_modes').filter((mode) => mode === 'LEAF').length,
    ),
  }
}

function readList({ attributes }: Node, name: string): readonly unknown[] {
  const attribute = attributes[name]
  return attribute?.kind === 'ints' || attribute?.kind === 'strings' ? attribute.value : []
}
