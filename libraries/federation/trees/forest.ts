// The state of a campaign that grows trees. It takes the place of the parameters, so each round sends it to the nodes.
//
// A step is one tree per output. `depth` steps grow at a time, each at another level: a round adds a level to all of
// them, finishes the oldest and starts a new one. So every round has a model to evaluate, and a tree costs one round
// instead of `depth`. The first `depth - 1` steps have fewer levels, because they finish earlier.
import { SPLIT_WORDS } from '#kernels/boosting.ts'
import { toBytes } from '#util/typed-arrays.ts'
import type { ValueLimit } from '../wire/generated/tributary.ts'
import type { TreeShape } from './shape.ts'

export interface Forest {
  /** The mean and the deviation of each feature, which place its grid. */
  readonly spreads: Float32Array
  /** The label's center and width in the model, and the deviation of the labels in those units. */
  readonly labelScale: Float32Array
  /** The prediction without any tree, for each output. */
  readonly base: Float32Array
  /** Empty if all classes weigh the same. */
  readonly classWeights: Float32Array
  /** The edges of feature `f` run from `starts[f]` to `starts[f + 1]`. Both are empty until round 1 has chosen them. */
  readonly starts: Int32Array
  readonly edges: Float32Array
  /** Complete binary trees in level order, for the finished and then the growing steps. */
  readonly splits: Int32Array
  /** The leaves of the finished trees. */
  readonly leaves: Float32Array
}

/** A split that sends every row left. */
export const NO_SPLIT = [0, 0xffff, -1] as const

/** "TRF1" as a little-endian word. The format is this marker, and each section as its length and its 32-bit words. */
const MAGIC = 0x31465254
const SECTIONS = {
  spreads: Float32Array,
  labelScale: Float32Array,
  base: Float32Array,
  classWeights: Float32Array,
  starts: Int32Array,
  edges: Float32Array,
  splits: Int32Array,
  leaves: Float32Array,
} as const satisfies Record<keyof Forest, unknown>

export const countLeaves = ({ depth }: TreeShape): number => 2 ** depth
const countSplitWords = (shape: TreeShape): number => (countLeaves(shape) - 1) * SPLIT_WORDS

/** The number of finished steps. */
export const countSteps = (shape: TreeShape, { leaves }: Pick<Forest, 'leaves'>): number =>
  leaves.length / (shape.outputs * countLeaves(shape))

/** Trees are numbered by step, and by output within a step. The result is a view. */
export function getSplits(shape: TreeShape, { splits }: Pick<Forest, 'splits'>, tree: number): Int32Array {
  return splits.subarray(tree * countSplitWords(shape), (tree + 1) * countSplitWords(shape))
}

export function getLeaves(shape: TreeShape, { leaves }: Pick<Forest, 'leaves'>, tree: number): Float32Array {
  return leaves.subarray(tree * countLeaves(shape), (tree + 1) * countLeaves(shape))
}

/** Returns a copy of `splits` with more steps, which have no split yet. */
export function addSteps(shape: TreeShape, splits: Int32Array, steps: number): Int32Array {
  const longer = new Int32Array(splits.length + steps * shape.outputs * countSplitWords(shape))
  longer.set(splits)
  for (let at = splits.length; at < longer.length; at += SPLIT_WORDS) longer.set(NO_SPLIT, at)
  return longer
}

/** A surveyed label lies this many deviations from the mean only if it outweighs 90,000 others. */
const MAX_LABEL_DEVIATIONS = 300

/** Nodes skip the labels beyond it, because one error code would decide its leaf. Classes have no limit. */
export function getLabelLimits({ loss }: TreeShape, { labelScale, base }: Forest): ValueLimit[] {
  if (loss !== 'Squared') return []
  const [center = 0, width = 1, deviation = 1] = labelScale
  const mean = center + width * (base[0] ?? 0)
  const reach = MAX_LABEL_DEVIATIONS * deviation * Math.abs(width)
  return [{ minimum: mean - reach, maximum: mean + reach }]
}

export function encodeForest(forest: Forest): Uint8Array {
  const sections = (Object.keys(SECTIONS) as (keyof Forest)[]).flatMap((name) => [
    Int32Array.of(forest[name].length),
    forest[name],
  ])
  return Buffer.concat([Int32Array.of(MAGIC), ...sections].map(toBytes))
}

/** @throws RangeError unless the bytes are a forest of this shape */
export function decodeForest(shape: TreeShape, bytes: Uint8Array): Forest {
  const { buffer } = new Uint8Array(bytes)
  const words = new Int32Array(buffer)
  if (words[0] !== MAGIC) throw new RangeError('the trees do not have the format TRF1; upgrade this program')
  let at = 1
  const sections = Object.entries(SECTIONS).map(([name, Section]) => {
    const section = new Section(buffer, 4 * (at + 1), words[at] ?? -1)
    at += 1 + section.length
    return [name, section] as const
  })
  const forest = Object.fromEntries(sections) as unknown as Forest
  const [problem] = Object.entries(checkSections(shape, forest)).find(([, fits]) => !fits) ?? []
  if (problem !== undefined) throw new RangeError(`the trees' ${problem} do not fit the campaign's settings`)
  return forest
}

function checkSections(shape: TreeShape, forest: Forest): Record<string, boolean> {
  const { features, outputs, depth, bins } = shape
  const { spreads, labelScale, base, classWeights, starts, edges, splits, leaves } = forest
  const steps = countSteps(shape, forest)
  const hasBins = ({ categories }: (typeof features)[number], feature: number): boolean => {
    const count = (starts[feature + 1] ?? NaN) - (starts[feature] ?? NaN)
    return count >= 0 && count < (categories ?? bins)
  }
  return {
    scales: spreads.length === 2 * features.length && labelScale.length === 3 && base.length === outputs,
    numbers: [spreads, labelScale, base, classWeights, edges, leaves].every((all) =>
      all.every(Number.isFinite),
    ),
    bins: steps === 0 || (starts.length === features.length + 1 && features.every(hasBins)),
    sizes: Number.isInteger(steps) && splits.length === (steps + depth) * outputs * countSplitWords(shape),
  }
}
