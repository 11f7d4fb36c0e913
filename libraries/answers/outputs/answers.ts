// Turns a model's outputs into an answer for each sample. `predict` writes them as CSV, and the agent as JSON.
import { ANOMALY_SCORE, type DataDescription } from '#training/data/data-description.ts'
import type { TensorValue } from '../tensors.ts'
import { findClassOutput, predictClassNames } from './class-names.ts'
import { toProbabilities } from './probabilities.ts'

/** Each list has one entry, or one row, for each step of each sample. */
export interface Answers {
  /** Absent unless the model predicts classes, or is an anomaly detector with a threshold. */
  readonly classes?: readonly string[]
  readonly probabilities?: Float32Array
  /** The outputs that are shown as they are. */
  readonly values: readonly TensorValue[]
}

export function toAnswers(outputs: readonly TensorValue[], data: DataDescription = {}): Answers {
  const scores = findClassOutput(outputs, data)
  if (!scores) return { values: outputs }
  if (data.anomaly?.threshold === undefined && scores.name === ANOMALY_SCORE) return { values: [scores] }
  const classes = predictClassNames(outputs, data).data as readonly string[]
  if (data.anomaly) return { classes, values: [scores] }
  return {
    classes,
    probabilities: toProbabilities(scores.data as Float32Array, scores.shape[1] ?? 1, data),
    values: [],
  }
}
