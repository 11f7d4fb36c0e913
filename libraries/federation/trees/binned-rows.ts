// A node's samples as bins, with their scores under the finished trees. Each finished tree is applied once, also if the
// node has missed rounds. The scores depend only on the forest, so a restart changes no result.
import { createHash } from 'node:crypto'
import type { BoostingKernels } from '#kernels/boosting.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'
import type { SampleSource } from '#training/runtime/sample-source.ts'
import { type Bins, getBins } from './bins.ts'
import { countLeaves, countSteps, type Forest, getLeaves, getSplits } from './forest.ts'
import type { TreeShape } from './shape.ts'

/** A block's cells stay in the second-level cache while all trees visit them. */
const BLOCK_CELLS = 2 ** 17

export interface RowBlock {
  readonly first: number
  readonly end: number
  readonly cells: Uint16Array
  /** Row-major: the sum of each output's leaves, without the forest's base. */
  readonly scores: Float32Array
  /** Scratch space with one element per row. */
  readonly leaves: Uint8Array
}

export class BinnedRows {
  readonly shape: TreeShape
  readonly kernels: BoostingKernels
  readonly source: SampleSource
  readonly #blocks: RowBlock[] = []
  /** What the cells and the scores were computed from. */
  #applied: { readonly trees: number; readonly digest: string } | undefined

  constructor(shape: TreeShape, source: SampleSource, kernels: BoostingKernels) {
    this.shape = shape
    this.source = source
    this.kernels = kernels
    const width = shape.features.length
    const size = Math.ceil(BLOCK_CELLS / Math.max(width, shape.outputs))
    const leaves = new Uint8Array(size)
    for (let first = 0; first < source.count; first += size) {
      const rows = Math.min(size, source.count - first)
      const arrays = { cells: new Uint16Array(rows * width), scores: new Float32Array(rows * shape.outputs) }
      this.#blocks.push({ first, end: first + rows, ...arrays, leaves: leaves.subarray(0, rows) })
    }
  }

  /** Brings each block up to date with the forest, and visits it while it is in the cache. */
  async visit(forest: Forest, use: (block: RowBlock) => void, signal?: AbortSignal): Promise<void> {
    const { shape, kernels } = this
    const trees = countSteps(shape, forest) * shape.outputs
    const bins = getBins(shape, forest)
    const applied = this.#applied
    // The bins change after round 1, and a hub that was restored from a backup may grow other trees.
    const isKept = applied !== undefined && applied.digest === digestTrees(shape, forest, bins, applied.trees)
    this.#applied = undefined
    for (const block of this.#blocks) {
      signal?.throwIfAborted()
      if (!isKept) await this.#reset(block, bins)
      for (let tree = isKept ? applied.trees : 0; tree < trees; tree++) {
        kernels.findLeaves(block.leaves, block.cells, getSplits(shape, forest, tree), shape.depth)
        kernels.addLeaves(block.scores, block.leaves, getLeaves(shape, forest, tree), tree % shape.outputs)
      }
      use(block)
    }
    this.#applied = { trees, digest: digestTrees(shape, forest, bins, trees) }
  }

  async #reset({ first, end, cells, scores }: RowBlock, { edges, starts }: Bins): Promise<void> {
    const { labels, count } = this.source
    const x = new Float32Array(cells.length)
    const y = (labels ?? new Float32Array()).slice(0, ((labels?.length ?? 0) / count) * (end - first))
    await this.source.fill(
      sequentialIndices(end - first).map((row) => first + row),
      { x, y },
    )
    this.kernels.findBins(cells, x, edges, starts)
    scores.fill(0)
  }
}

function digestTrees(shape: TreeShape, forest: Forest, { starts, edges }: Bins, trees: number): string {
  const splits = forest.splits.subarray(0, trees * getSplits(shape, forest, 0).length)
  const leaves = forest.leaves.subarray(0, trees * countLeaves(shape))
  return createHash('sha256').update(starts).update(edges).update(splits).update(leaves).digest('hex')
}
