// The layout of a round's update: for each growing tree, for each of its leaves that rows can reach, a histogram with
// three integers per bin. They are the sums of the gradients and of the hessians, and the number of rows.
import { SPLIT_WORDS } from '#kernels/boosting.ts'
import { sumBy } from '#util/sum.ts'
import { type Bins, getBins, GRID_CELLS } from './bins.ts'
import { countSteps, type Forest, getSplits, NO_SPLIT } from './forest.ts'
import type { TreeShape } from './shape.ts'

export const BIN_WORDS = 3
/** A row's gradient has about 8 bits, so that 32 bits hold the sums of 16 million rows. */
const UNIT = 127

export interface GrowingTree {
  /** See getSplits. */
  readonly tree: number
  readonly output: number
  readonly levels: number
  /** The positions in the last level that rows can reach. */
  readonly leaves: readonly number[]
}

export interface UpdateLayout {
  readonly bins: Bins
  /** The oldest first. Round 1 lists only the first step, because all steps have the same root. */
  readonly trees: readonly GrowingTree[]
  /** The words of one histogram, and of the whole update. */
  readonly histogramLength: number
  readonly length: number
}

export function getLayout(shape: TreeShape, forest: Forest): UpdateLayout {
  const { depth, outputs } = shape
  const steps = countSteps(shape, forest)
  const trees = Array.from({ length: (steps === 0 ? 1 : depth) * outputs }, (_, index) => {
    const tree = steps * outputs + index
    const levels = Math.min(steps, depth - 1 - Math.floor(index / outputs))
    return {
      tree,
      output: index % outputs,
      levels,
      leaves: listLeaves(getSplits(shape, forest, tree), levels),
    }
  })
  const bins = getBins(shape, forest)
  const histogramLength = (bins.offsets.at(-1) ?? 0) * BIN_WORDS
  return {
    bins,
    trees,
    histogramLength,
    length: histogramLength * sumBy(trees, ({ leaves }) => leaves.length),
  }
}

/** The most words of round 1, and of a later round in which all bins are used and all leaves are split. */
export function getMaxLengths({ features, outputs, depth, bins }: TreeShape): {
  first: number
  later: number
} {
  const measure = (ofNumbers: number): number =>
    BIN_WORDS * outputs * sumBy(features, ({ categories = ofNumbers }) => categories + 1)
  return { first: measure(GRID_CELLS), later: measure(bins) * (2 ** depth - 1) }
}

function listLeaves(splits: Int32Array, levels: number): number[] {
  let leaves = [0]
  for (let level = 0; level < levels; level++) {
    const isSplit = (leaf: number) => splits[(2 ** level - 1 + leaf) * SPLIT_WORDS + 1] !== NO_SPLIT[1]
    leaves = leaves.flatMap((leaf) => (isSplit(leaf) ? [2 * leaf, 2 * leaf + 1] : [2 * leaf]))
  }
  return leaves
}

/** The integers that stand for a gradient and a hessian of 1. The hessian of a probability is at most a quarter. */
export function getScales(
  { loss }: TreeShape,
  { labelScale }: Forest,
): { gradientScale: number; hessianScale: number } {
  if (loss === 'Squared') return { gradientScale: UNIT / (labelScale[2] ?? 1), hessianScale: UNIT }
  return { gradientScale: UNIT, hessianScale: 4 * UNIT }
}
