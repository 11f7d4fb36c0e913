// The Metric seam. Nodes send statistics that add up, and a metric turns their sum into one number.
import { sumBy } from '#util/sum.ts'

/** Classes: one class per position. Labels: several independent yes/no labels. None: no labels or no predictions. */
export const TARGET_KINDS = ['None', 'Classes', 'Labels', 'Numbers'] as const

/** What a model predicts. */
export interface Target {
  readonly kind: (typeof TARGET_KINDS)[number]
  /** Number of classes, labels or numbers. */
  readonly size: number
  /** Each sample has a class for each of many positions, such as pixels or tokens. */
  readonly isMask: boolean
  /** Some label values may be marked as ignored. */
  readonly ignores: boolean
}

/** The counts of one class or label against all others. */
export interface ClassCounts {
  readonly index: number
  readonly truePositives: number
  readonly falsePositives: number
  readonly falseNegatives: number
  readonly trueNegatives: number
}

/** Pairs of score and count, by strictly descending score. */
export type ScoreHistogram = Float64Array

export interface ClassScores {
  readonly positives: ScoreHistogram
  readonly negatives: ScoreHistogram
}

/** How often a class occurs, and how often the model expects it. */
export interface ExpectedCases {
  /** Proportional to the class's weight in training. */
  readonly weight: number
  readonly cases: number
  /** The sum of the class's probabilities for each of `SHIFTS`. */
  readonly expected: readonly number[]
}

export interface ErrorSums {
  readonly count: number
  readonly absolute: number
  readonly squared: number
}

/** The labels and errors of one output. */
export interface OutputMoments {
  readonly count: number
  readonly mean: number
  /** Sum of the labels' squared deviations from `mean`. */
  readonly deviations: number
  readonly squaredError: number
}

/** The statistics of one or more nodes. A field is absent if no node sent it. */
export interface Pooled {
  readonly target: Target
  /** By ascending index. With Classes, only those that occur in labels or predictions. */
  readonly classes?: readonly ClassCounts[] | undefined
  /** One entry per class or label; with two classes, only that of class 1. */
  readonly scores?: readonly ClassScores[] | undefined
  /** One entry per class. */
  readonly expectedCases?: readonly ExpectedCases[] | undefined
  readonly errors?: ErrorSums | undefined
  /** Only outputs that have labels. */
  readonly outputs?: readonly OutputMoments[] | undefined
}

export type StatisticName = Exclude<keyof Pooled, 'target'>

/** Without a value, the note says why the metric is undefined. With one, it says what the value leaves out. */
export interface Outcome {
  readonly value?: number
  readonly note?: string
}

export interface Metric<Name extends string = string> {
  readonly name: Name
  /** Classes includes several yes/no labels. */
  readonly appliesTo: 'Any' | 'Classes' | 'Numbers'
  readonly better: 'Higher' | 'Lower'
  /** When the metric is reported if `evaluation.metrics` is unset. */
  readonly byDefault: 'Always' | 'ForMasks' | 'Never'
  /** The statistic that `finalize` reads. */
  readonly needs?: Exclude<StatisticName, 'expectedCases'>
  /** Called only if `pooled` has the needed statistic. */
  readonly finalize: (pooled: Pooled) => Outcome
}

/** The unweighted mean over classes or outputs. */
export function average<Item>(items: readonly Item[], toNumber: (item: Item) => number): Outcome {
  return items.length === 0 ? { note: 'no label counts' } : { value: sumBy(items, toNumber) / items.length }
}

/** Returns 0 for 0 / 0, like scikit-learn's default `zero_division`. */
export function divide(numerator: number, denominator: number): number {
  return denominator === 0 ? 0 : numerator / denominator
}

export function countLabels({ truePositives, falseNegatives }: ClassCounts): number {
  return truePositives + falseNegatives
}
