// What a model predicts for one sample.
import type { Problem } from '../problems.ts'

export interface Prediction {
  /** Zero-based class index, or the value of a single-output model. Always finite. */
  readonly level: number
  readonly name?: string | undefined
  /** Further fields of an event: an anomaly's score and threshold, or all steps of a forecast. */
  readonly details?: Readonly<Record<string, unknown>>
  /** Set if the version lacks its learned scales. Twins may show its guess, but no actuator may act on it. */
  readonly untrained?: Problem
  /** Only if requested. A problem with it does not concern actuators. */
  readonly summary?: Summary | Problem
}

/** The part of a model's output that may leave the node. */
export interface Summary {
  readonly modelVersion: number
  /** The predicted class of each step. */
  readonly classes?: readonly string[]
  /** The most likely classes, in descending order. */
  readonly probabilities?: readonly (readonly [string, number])[]
  readonly values?: readonly number[]
  readonly score?: number
}
