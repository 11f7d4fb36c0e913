// Builds the forest that round 1 starts from. Everything that comes from the survey is in it, and not in the shape.
import type { ColumnStatistics } from '#training/data/learned-scales.ts'
import type { LabelScale } from '#training/data/scaled-output.ts'
import { sum } from '#util/sum.ts'
import { addSteps, type Forest } from './forest.ts'
import type { TreeShape } from './shape.ts'

type Spread = Pick<ColumnStatistics, 'mean' | 'deviation'>

export interface Surveyed {
  /** One for each feature. */
  readonly features: readonly (Spread | undefined)[]
  /** For numbers: the labels in their own units, and the scale that the model gives them. */
  readonly label?: Spread | undefined
  readonly labelScale?: LabelScale | undefined
  /** For one class per sample: the samples of each class, and its weight. */
  readonly classes?: readonly number[] | undefined
  readonly classWeights?: readonly number[] | undefined
}

export function plantForest(shape: TreeShape, surveyed: Surveyed): Forest {
  const { center, width } = surveyed.labelScale ?? { center: 0, width: 1 }
  const [mean, deviation] = toSpread(surveyed.label, 1)
  const base = shape.loss === 'Squared' ? [(mean - center) / width] : getPriors(shape, surveyed)
  return {
    spreads: Float32Array.from(surveyed.features.flatMap((feature) => toSpread(feature, 0))),
    labelScale: Float32Array.of(center, width, deviation / Math.abs(width)),
    base: Float32Array.from({ length: shape.outputs }, (_, output) => base[output] ?? base[0] ?? 0),
    classWeights: Float32Array.from(surveyed.classWeights ?? []),
    starts: new Int32Array(),
    edges: new Float32Array(),
    splits: addSteps(shape, new Int32Array(), shape.depth),
    leaves: new Float32Array(),
  }
}

/**
 * A column may be constant on the surveyed nodes, and vary on others.
 * @param unknown the deviation if the survey has no value but 0
 */
function toSpread(spread: Spread | undefined, unknown: number): [number, number] {
  const { mean = 0, deviation = 0 } = spread ?? {}
  return [mean, Math.fround(deviation) > 0 ? deviation : Math.abs(mean) || unknown]
}

/** The logits of the classes' weighted shares. The added row keeps a class that no node has reported finite. */
function getPriors({ loss, outputs }: TreeShape, { classes = [], classWeights = [] }: Surveyed): number[] {
  const weights = classes.map((count, index) => 1 + count * (classWeights[index] ?? 1))
  const logs = weights.map((weight) => Math.log(weight / sum(weights)))
  if (loss === 'Softmax') return logs.length === outputs ? logs : []
  return outputs === 1 && logs.length === 2 ? [(logs[1] ?? 0) - (logs[0] ?? 0)] : []
}
