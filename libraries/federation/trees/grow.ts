// The hub's part of a round: it turns the summed histograms into the next forest. The result depends only on the sum.
import { SPLIT_WORDS } from '#kernels/boosting.ts'
import { type Bins, chooseEdges, divideCrowdedCells, getEdges, joinEdges } from './bins.ts'
import { addSteps, countLeaves, type Forest, getLeaves, getSplits } from './forest.ts'
import { BIN_WORDS, getLayout, getScales, type GrowingTree, type UpdateLayout } from './layout.ts'
import type { TreeShape } from './shape.ts'
import { findSplit, findSubstituteBin, getTotal, type SplitContext, type Sums } from './split.ts'

/** Confident rows have hessians near 0, so a few wrong ones could otherwise give a leaf any size. */
const MAX_LOGIT_STEP = 2

interface CountedTree extends GrowingTree {
  /** One for each of `leaves`. */
  readonly histograms: readonly Float64Array[]
}

/** Adds a level to every growing tree, finishes the oldest step, and starts a new one. */
export function growForest(shape: TreeShape, forest: Forest, sum: Int32Array): Forest {
  const layout = getLayout(shape, forest)
  if (sum.length !== layout.length)
    throw new RangeError(`the histograms have ${sum.length} values, but the trees need ${layout.length}`)
  const counted = readTrees(layout, sum)
  const { bins, trees } =
    forest.leaves.length === 0
      ? chooseBins(shape, forest, layout.bins, counted)
      : { bins: layout.bins, trees: counted }
  const leaves = new Float32Array(forest.leaves.length + shape.outputs * countLeaves(shape))
  leaves.set(forest.leaves)
  const next = {
    ...forest,
    starts: bins.starts,
    edges: bins.edges,
    splits: addSteps(shape, forest.splits, 1),
    leaves,
  }
  const { gradientScale, hessianScale } = getScales(shape, forest)
  // The classes of a Softmax have one degree of freedom less than trees, so each step is damped (Friedman 2001).
  const curvature = shape.loss === 'Softmax' ? shape.outputs / (shape.outputs - 1) : 1
  const context = {
    shape,
    bins,
    penalty: (shape.l2 * hessianScale) / curvature,
    rate: shape.learningRate / curvature,
  }
  for (const tree of trees)
    growTree(anticipate(tree, trees, context), next, context, hessianScale / gradientScale)
  return next
}

interface GrowContext extends SplitContext {
  readonly rate: number
}

/** The leaf's value, in units of the gradients' integers per hessians' integer. */
const getValue = ({ gradient, hessian }: Sums, { rate, penalty }: GrowContext): number =>
  (-rate * gradient) / (Math.max(0, hessian) + penalty)

/**
 * The older trees will finish first and remove part of the gradients. A new root is chosen on what they will leave,
 * to first order; otherwise the growing trees would all chase the same errors.
 */
function anticipate(tree: CountedTree, all: readonly CountedTree[], context: GrowContext): CountedTree {
  if (tree.levels > 0) return tree
  const root = new Float64Array(tree.histograms[0] ?? [])
  const older = all.filter(({ output, levels }) => output === tree.output && levels > 0)
  for (const histogram of older.flatMap(({ histograms }) => histograms)) {
    const value = getValue(getTotal(histogram, context.bins), context)
    for (let at = 0; at < root.length; at += BIN_WORDS)
      root[at] = (root[at] as number) + value * (histogram[at + 1] as number)
  }
  return { ...tree, histograms: [root] }
}

function readTrees({ trees, histogramLength }: UpdateLayout, sum: Int32Array): CountedTree[] {
  let end = 0
  const readNext = (): Float64Array => new Float64Array(sum.subarray(end, (end += histogramLength)))
  return trees.map((tree) => ({ ...tree, histograms: tree.leaves.map(readNext) }))
}

/** Writes the tree's next level into `forest`, and its leaves if `forest` has room for them. */
function growTree(counted: CountedTree, forest: Forest, context: GrowContext, unit: number): void {
  const { shape, bins } = context
  const { tree, levels, leaves, histograms } = counted
  const splits = getSplits(shape, forest, tree)
  const values = getLeaves(shape, forest, tree)
  const setValue = (position: number, sums: Sums): void => {
    // The leaf had enough rows when it was split off, but their nodes may have missed this round.
    if (values.length === 0 || sums.rows < shape.minLeafRows) return
    const limit = shape.loss === 'Squared' ? Infinity : MAX_LOGIT_STEP
    values[position * 2 ** (shape.depth - levels - 1)] = Math.min(
      limit,
      Math.max(-limit, unit * getValue(sums, context)),
    )
  }
  histograms.forEach((histogram, index) => {
    const leaf = leaves[index] ?? 0
    const split = findSplit(histogram, context)
    setValue(2 * leaf, split?.left ?? getTotal(histogram, bins))
    if (!split) return
    splits.set(split.words, (2 ** levels - 1 + leaf) * SPLIT_WORDS)
    setValue(2 * leaf + 1, split.right)
  })
}

/** Round 1: joins the grid's cells into bins, and gives every growing step the root's histogram in those bins. */
function chooseBins(
  shape: TreeShape,
  { spreads }: Forest,
  grid: Bins,
  roots: readonly CountedTree[],
): { bins: Bins; trees: CountedTree[] } {
  const histograms = roots.flatMap((root) => root.histograms)
  // Outputs differ in their rows only if some labels are ignored.
  const [fullest = new Float64Array()] = histograms.toSorted(
    (a, b) => getTotal(b, grid).rows - getTotal(a, grid).rows,
  )
  const chosen = shape.features.map(({ categories }, feature) => {
    const all = getEdges(grid, feature)
    if (categories !== undefined) return { kept: [...all.keys()], edges: all }
    const counts = countCells(shape, grid, feature, fullest)
    const kept = chooseEdges(counts, shape)
    const added = divideCrowdedCells(counts, all, spreads[2 * feature + 1] ?? 0, shape.bins - 1 - kept.length)
    const edges = Float32Array.from(new Set([...kept.map((index) => all[index] ?? 0), ...added])).sort()
    return { kept: edges.length === kept.length ? kept : undefined, edges }
  })
  const bins = joinEdges(chosen.map(({ edges }) => edges))
  const kept = chosen.map((each) => each.kept)
  const joined = histograms.map((histogram) => joinCells(histogram, kept, grid, bins))
  const trees = Array.from({ length: shape.depth * shape.outputs }, (_, tree) => {
    const output = tree % shape.outputs
    return { tree, output, levels: 0, leaves: [0], histograms: joined.slice(output, output + 1) }
  })
  return { bins, trees }
}

function countCells(shape: TreeShape, grid: Bins, feature: number, histogram: Float64Array): number[] {
  const first = grid.offsets[feature] ?? 0
  const length = (grid.offsets[feature + 1] ?? 0) - first
  const counts = Array.from({ length }, (_, cell) => histogram[(first + cell) * BIN_WORDS + 2] ?? 0)
  const missing = counts.pop() ?? 0
  const substituteCell = findSubstituteBin(shape, grid, feature)
  return counts.map((count, cell) => (cell === substituteCell ? count + missing : count))
}

/** A feature without `kept` has bins within cells. Its rows count as missing, so that this round does not split on it. */
function joinCells(
  histogram: Float64Array,
  kept: readonly (number[] | undefined)[],
  grid: Bins,
  bins: Bins,
): Float64Array {
  const joined = new Float64Array((bins.offsets.at(-1) ?? 0) * BIN_WORDS)
  kept.forEach((edges, feature) => {
    const first = grid.offsets[feature] ?? 0
    const missingCell = (grid.offsets[feature + 1] ?? 0) - first - 1
    const missingBin = getEdges(bins, feature).length + 1
    for (let cell = 0, bin = 0; cell <= missingCell; cell++) {
      if (!edges || cell === missingCell) bin = missingBin
      else if (cell > (edges[bin] ?? Infinity)) bin++
      addBin(joined, (bins.offsets[feature] ?? 0) + bin, histogram, first + cell)
    }
  })
  return joined
}

function addBin(into: Float64Array, bin: number, from: Float64Array, cell: number): void {
  for (let word = 0; word < BIN_WORDS; word++)
    into[bin * BIN_WORDS + word] = (into[bin * BIN_WORDS + word] ?? 0) + (from[cell * BIN_WORDS + word] ?? 0)
}
