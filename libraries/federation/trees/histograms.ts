// A node's part of a round: the histograms of its rows' gradients for all growing trees. layout.ts has their order.
// The same rows, forest and seed give the same integers on every processor.
import { type GradientJob, LOSS_KINDS, SUM_WORDS } from '#kernels/boosting.ts'
import { sum } from '#util/sum.ts'
import type { BinnedRows, RowBlock } from './binned-rows.ts'
import { type Forest, getSplits } from './forest.ts'
import { BIN_WORDS, getLayout, getScales, type GrowingTree, type UpdateLayout } from './layout.ts'

export class HistogramOverflow extends RangeError {
  override name = 'HistogramOverflow'
}

interface Tally extends GrowingTree {
  /** SUM_WORDS for each bin of every position in the last level. */
  readonly histograms: Int32Array
  /** The leaf that is not counted, because it is the total less the others. Undefined until the first rows are seen. */
  skipped: number | undefined
}

export class Histograms {
  readonly #rows: BinnedRows
  #targets: (Pick<GradientJob, 'labels' | 'weights'> & { readonly key: string }) | undefined

  constructor(rows: BinnedRows) {
    this.#rows = rows
  }

  /** @throws HistogramOverflow if a sum may not fit into 32 bits */
  async count(forest: Forest, seed: number, signal?: AbortSignal): Promise<Int32Array> {
    const { shape, kernels, source } = this.#rows
    const layout = getLayout(shape, forest)
    const tallies = createTallies(layout)
    const { labels, weights } = this.#getTargets(forest)
    const perRow = labels.length / source.count
    let gradients: Int32Array | undefined
    let bound = 0
    const use = (block: RowBlock): void => {
      const { first, end, scores } = block
      const words = (end - first) * SUM_WORDS
      gradients ??= new Int32Array(words * shape.outputs)
      bound += kernels.computeGradients(gradients, {
        kind: LOSS_KINDS[shape.loss],
        base: forest.base,
        scores,
        labels: labels.subarray(first * perRow, end * perRow),
        weights: weights.subarray(first, end),
        ...getScales(shape, forest),
        seed: (seed + first * shape.outputs) % 2 ** 32,
      })
      for (const tally of tallies)
        this.#addBlock(tally, block, gradients.subarray(tally.output * words), { forest, layout })
    }
    await this.#rows.visit(forest, use, signal)
    if (bound < 2 ** 31) return pack(tallies, layout)
    throw new HistogramOverflow(
      "the node's gradients do not fit into sums of 32 bits, which hold about 16 million rows; use fewer rows, or check its labels for extreme values",
    )
  }

  #addBlock(
    tally: Tally,
    { cells, leaves }: RowBlock,
    gradients: Int32Array,
    { forest, layout }: { readonly forest: Forest; readonly layout: UpdateLayout },
  ): void {
    if (tally.leaves.length === 1 && tally.skipped !== -1) return
    const { shape, kernels } = this.#rows
    kernels.findLeaves(leaves, cells, getSplits(shape, forest, tally.tree), tally.levels)
    tally.skipped ??= findLargestLeaf(leaves, tally.levels)
    const { offsets } = layout.bins
    kernels.addHistograms(tally.histograms, { cells, offsets, gradients, leaves, skipped: tally.skipped })
  }

  /** A node's sample weights are scaled to a mean of 1, which keeps the sums within the integers' range. */
  #getTargets({ labelScale, classWeights }: Forest): Pick<GradientJob, 'labels' | 'weights'> {
    const key = [labelScale, classWeights].join(' ')
    if (this.#targets?.key === key) return this.#targets
    const { count, labels: stored = new Float32Array(), weights: own } = this.#rows.source
    const [center = 0, width = 1] = labelScale
    const isIndex = stored instanceof Int32Array
    const labels = new Float32Array(stored).map((label) =>
      isIndex && label < 0 ? NaN : (label - center) / width,
    )
    const mean = own ? sum(own) / count : 1
    const weights = new Float32Array(count).map(
      (_, row) => ((own?.[row] ?? 1) / mean) * (classWeights[stored[row] ?? 0] ?? 1),
    )
    this.#targets = { key, labels, weights }
    return this.#targets
  }
}

/** One tree per output counts all rows. The trees share their gradients, so each other tree can skip a leaf. */
function createTallies({ trees, histogramLength }: UpdateLayout): Tally[] {
  const complete = new Map<number, GrowingTree>()
  for (const tree of trees)
    if (tree.leaves.length > 1 || !complete.has(tree.output)) complete.set(tree.output, tree)
  return trees.map((tree) => ({
    ...tree,
    histograms: new Int32Array(2 ** tree.levels * (histogramLength / BIN_WORDS) * SUM_WORDS),
    skipped: complete.get(tree.output) === tree ? -1 : tree.leaves.length === 1 ? 0 : undefined,
  }))
}

function findLargestLeaf(leaves: Uint8Array, levels: number): number {
  const counts = new Array<number>(2 ** levels).fill(0)
  for (const leaf of leaves) counts[leaf] = (counts[leaf] ?? 0) + 1
  return counts.indexOf(Math.max(...counts))
}

/** Derives the skipped leaves, and drops the padding and the positions that no row can reach. */
function pack(tallies: readonly Tally[], { length, histogramLength }: UpdateLayout): Int32Array {
  const size = (histogramLength / BIN_WORDS) * SUM_WORDS
  const addAll = (into: Int32Array, { histograms, leaves }: Tally, sign: number): Int32Array => {
    for (const leaf of leaves)
      for (let at = 0; at < size; at++)
        into[at] = (into[at] as number) + sign * (histograms[leaf * size + at] as number)
    return into
  }
  const complete = tallies.filter(({ skipped }) => skipped === -1)
  const totals = new Map(complete.map((tally) => [tally.output, addAll(new Int32Array(size), tally, 1)]))
  const update = new Int32Array(length)
  let to = 0
  for (const tally of tallies) {
    const { histograms, leaves, output, skipped = 0 } = tally
    if (skipped >= 0)
      histograms.set(addAll(new Int32Array(totals.get(output) ?? []), tally, -1), skipped * size)
    for (const leaf of leaves) {
      copyBins(histograms.subarray(leaf * size), update.subarray(to, to + histogramLength))
      to += histogramLength
    }
  }
  return update
}

function copyBins(padded: Int32Array, into: Int32Array): void {
  for (let from = 0, to = 0; to < into.length; from += SUM_WORDS, to += BIN_WORDS)
    for (let word = 0; word < BIN_WORDS; word++) into[to + word] = padded[from + word] as number
}
