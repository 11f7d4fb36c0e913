// Writes the finished trees as the attributes of ONNX's TreeEnsembleRegressor, which takes raw values.
import { SPLIT_WORDS } from '#kernels/boosting.ts'
import { type Attributes, int, ints } from '#training/graph/graph.ts'
import { getEdges } from './bins.ts'
import { countLeaves, countSteps, type Forest, getLeaves, getSplits, NO_SPLIT } from './forest.ts'
import type { TreeShape } from './shape.ts'

interface Test {
  readonly mode: 'LEAF' | 'BRANCH_LT' | 'BRANCH_LEQ' | 'BRANCH_EQ'
  readonly feature: number
  readonly threshold: number
  readonly missingIsTrue: boolean
}

interface EnsembleNode extends Test {
  readonly tree: number
  readonly id: number
  /** The nodes for true and for false. */
  children: readonly [number, number]
  /** Only for a leaf. */
  value?: number
}

const LEAF: Test = { mode: 'LEAF', feature: 0, threshold: 0, missingIsTrue: false }

/** @param firstTarget the number of targets that stay 0, before those of the forest */
export function buildEnsemble(shape: TreeShape, forest: Forest, firstTarget: number): Attributes {
  // A forest without a finished step gets leaves of 0, because the operator needs a tree.
  const count = Math.max(1, countSteps(shape, forest)) * shape.outputs
  const nodes = Array.from({ length: count }, (_, tree) => listNodes(shape, forest, tree)).flat()
  const leaves = nodes.filter(({ mode }) => mode === 'LEAF')
  return {
    n_targets: int(firstTarget + shape.outputs),
    base_values: { kind: 'floats', value: [...new Array<number>(firstTarget).fill(0), ...forest.base] },
    nodes_treeids: ints(nodes.map(({ tree }) => tree)),
    nodes_nodeids: ints(nodes.map(({ id }) => id)),
    nodes_modes: { kind: 'strings', value: nodes.map(({ mode }) => mode) },
    nodes_featureids: ints(nodes.map(({ feature }) => feature)),
    nodes_values: { kind: 'floats', value: nodes.map(({ threshold }) => threshold) },
    nodes_missing_value_tracks_true: ints(nodes.map(({ missingIsTrue }) => Number(missingIsTrue))),
    nodes_truenodeids: ints(nodes.map(({ children }) => children[0])),
    nodes_falsenodeids: ints(nodes.map(({ children }) => children[1])),
    target_treeids: ints(leaves.map(({ tree }) => tree)),
    target_nodeids: ints(leaves.map(({ id }) => id)),
    target_ids: ints(leaves.map(({ tree }) => firstTarget + (tree % shape.outputs))),
    target_weights: { kind: 'floats', value: leaves.map(({ value = 0 }) => value) },
  }
}

/** Leaves out the splits that send every row left. */
function listNodes(shape: TreeShape, forest: Forest, tree: number): EnsembleNode[] {
  const splits = getSplits(shape, forest, tree)
  const firstLeaf = countLeaves(shape) - 1
  const nodes: EnsembleNode[] = []
  const add = (position: number): number => {
    const split = splits.subarray(position * SPLIT_WORDS, (position + 1) * SPLIT_WORDS)
    if (split[1] === NO_SPLIT[1]) return add(2 * position + 1)
    const isLeaf = position >= firstLeaf
    const node: EnsembleNode = {
      ...(isLeaf ? LEAF : toTest(forest, split)),
      tree,
      id: nodes.length,
      children: [0, 0],
    }
    nodes.push(node)
    if (isLeaf) node.value = getLeaves(shape, forest, tree)[position - firstLeaf] ?? 0
    else node.children = [add(2 * position + 1), add(2 * position + 2)]
    return node.id
  }
  add(0)
  return nodes
}

function toTest(forest: Forest, [feature = 0, upTo = 0, equalTo = 0]: Int32Array): Test {
  if (upTo < 0) return { mode: 'BRANCH_EQ', feature, threshold: equalTo, missingIsTrue: false }
  const edge = getEdges(forest, feature)[upTo]
  // The last bin has no upper edge. Such a split parts the missing values from all others.
  if (edge === undefined) return { mode: 'BRANCH_LEQ', feature, threshold: Infinity, missingIsTrue: false }
  return { mode: 'BRANCH_LT', feature, threshold: edge, missingIsTrue: equalTo >= 0 }
}
