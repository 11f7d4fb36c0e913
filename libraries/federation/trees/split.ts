// Finds the best split of one leaf in its histogram, by the gain of Chen and Guestrin (2016).
import { type Bins, getEdges } from './bins.ts'
import { BIN_WORDS } from './layout.ts'
import type { TreeShape } from './shape.ts'

export interface Sums {
  readonly gradient: number
  readonly hessian: number
  readonly rows: number
}

export interface Split {
  /** See SPLIT_WORDS. */
  readonly words: readonly [feature: number, upTo: number, equalTo: number]
  readonly left: Sums
  readonly right: Sums
}

export interface SplitContext {
  readonly shape: TreeShape
  readonly bins: Bins
  /** The L2 penalty in the units of the hessians. */
  readonly penalty: number
}

const NOTHING: Sums = { gradient: 0, hessian: 0, rows: 0 }

const add = (one: Sums, other: Sums, sign = 1): Sums => ({
  gradient: one.gradient + sign * other.gradient,
  hessian: one.hessian + sign * other.hessian,
  rows: one.rows + sign * other.rows,
})

function readBin(histogram: Float64Array, bin: number): Sums {
  const at = bin * BIN_WORDS
  return { gradient: histogram[at] ?? 0, hessian: histogram[at + 1] ?? 0, rows: histogram[at + 2] ?? 0 }
}

/** Every feature's bins hold all rows, so the first feature's give the total. */
export function getTotal(histogram: Float64Array, { offsets }: Bins): Sums {
  let total = NOTHING
  for (let bin = 0; bin < (offsets[1] ?? 0); bin++) total = add(total, readBin(histogram, bin))
  return total
}

/** Returns undefined if no split gains anything and leaves `minLeafRows` on both sides. The first of equals wins. */
export function findSplit(histogram: Float64Array, context: SplitContext): Split | undefined {
  const { shape, bins, penalty } = context
  const total = getTotal(histogram, bins)
  if (total.rows < 2 * shape.minLeafRows) return undefined
  const score = ({ gradient, hessian }: Sums): number => gradient ** 2 / (Math.max(0, hessian) + penalty)
  let best: Split | undefined
  let bestScore = score(total)
  shape.features.forEach((_, feature) => {
    visitSplits(histogram, { ...context, feature, total }, (left, upTo, equalTo) => {
      if (Math.min(left.rows, total.rows - left.rows) < shape.minLeafRows) return
      const right = add(total, left, -1)
      if (score(left) + score(right) <= bestScore) return
      bestScore = score(left) + score(right)
      best = { words: [feature, upTo, equalTo], left, right }
    })
  })
  return best
}

/** The bin that a declared substitute falls into. */
export function findSubstituteBin({ features }: TreeShape, bins: Bins, feature: number): number | undefined {
  const substitute = features[feature]?.substitute
  if (substitute === undefined) return undefined
  return getEdges(bins, feature).filter((edge) => edge <= Math.fround(substitute)).length
}

function visitSplits(
  histogram: Float64Array,
  { shape, bins, feature, total }: SplitContext & { readonly feature: number; readonly total: Sums },
  visit: (left: Sums, upTo: number, equalTo: number) => void,
): void {
  const first = bins.offsets[feature] ?? 0
  const missingBin = (bins.offsets[feature + 1] ?? 0) - first - 1
  const missing = readBin(histogram, first + missingBin)
  const substituteBin = findSubstituteBin(shape, bins, feature)
  const isCategory = shape.features[feature]?.categories !== undefined
  let left = NOTHING
  for (let bin = 0; bin < missingBin; bin++) {
    const own = readBin(histogram, first + bin)
    left = add(left, own)
    if (isCategory) {
      visit(own, -1, bin)
      continue
    }
    const sides = chooseSides(bin, substituteBin, missing.rows > 0, 2 * left.rows > total.rows)
    if (sides !== 'Left') visit(left, bin, -1)
    if (sides !== 'Right') visit(add(left, missing), bin, missingBin)
  }
  if (isCategory) visit(left, missingBin - 1, -1)
}

/** Missing values follow a declared substitute. Otherwise the gain decides, or the majority if the leaf has none. */
function chooseSides(
  bin: number,
  substituteBin: number | undefined,
  hasMissing: boolean,
  isLeftLarger: boolean,
): 'Left' | 'Right' | 'Both' {
  if (substituteBin !== undefined) return substituteBin <= bin ? 'Left' : 'Right'
  if (hasMissing) return 'Both'
  return isLeftLarger ? 'Left' : 'Right'
}
