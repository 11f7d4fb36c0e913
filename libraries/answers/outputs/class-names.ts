// Provides the virtual outputs `predict` and `probabilities`. As in scikit-learn, `predict` gives the name of each sample's
// top class. For a segmentation model it gives each pixel's class index, because names would take megabytes.
import { ANOMALY_SCORE, type DataDescription } from '#training/data/data-description.ts'
import { memoize } from '#util/memoize.ts'

import { findMaskLayout, type MaskLayout, NO_CLASS, toMask } from './masks.ts'
import { splitSteps, toPrediction } from './predictions.ts'
import type { ModelInterface, TensorValue } from '../tensors.ts'
import { InvalidOutputError, InvalidTensorError } from '../json-tensors.ts'
import { toProbabilities } from './probabilities.ts'

export const PREDICT = 'predict'
/** A model may have its own output with the first name. The second is scikit-learn's and MLServer's. */
const PROBABILITIES = ['probabilities', 'predict_proba']

const ANOMALY_CLASSES = ['normal', 'anomaly']

export const NO_THRESHOLD =
  'this version has no anomaly threshold, because no campaign has measured one on held-out samples'

export function getClassNames(data: DataDescription | undefined): readonly string[] | undefined {
  return data?.anomaly ? ANOMALY_CLASSES : data?.classes
}

/** Whether `predict` is available. A real model output with that name takes precedence. */
export function hasClassNames({ data, outputs }: ModelInterface): boolean {
  return getClassNames(data) !== undefined && !outputs.some(({ name }) => name === PREDICT)
}

/** The names under which the probabilities are available. A real model output takes precedence. */
export const listProbabilityNames = memoize(({ data, outputs, classOutput }: ModelInterface): string[] =>
  classOutput === undefined || data?.anomaly
    ? []
    : PROBABILITIES.filter((name) => !outputs.some((own) => own.name === name)),
)

/** Lists the outputs that are derived from the model's own. */
export const listDerivedOutputs = memoize((model: ModelInterface): string[] => [
  ...(hasClassNames(model) ? [PREDICT] : []),
  ...listProbabilityNames(model),
])

/** Returns the requested outputs in request order. An anomaly detector's `predict` is followed by its score. */
export function selectOutputs(
  outputs: readonly TensorValue[],
  names: readonly string[],
  description: ModelInterface,
): readonly TensorValue[] {
  if (names.length === 0) return outputs
  const { data = {} } = description
  const predicts = names.includes(PREDICT) && hasClassNames(description)
  const all = [...outputs]
  if (predicts) all.push(predictMask(outputs, data) ?? predictClassNames(outputs, data))
  for (const name of listProbabilityNames(description))
    if (names.includes(name)) all.push(predictProbabilities(name, outputs, data))
  const selected = predicts && data.anomaly ? new Set([...names, ANOMALY_SCORE]) : names
  return [...selected].flatMap((name) => all.filter((output) => output.name === name))
}

/** Finds the first output that holds one score per class, the score of the positive class, or anomaly scores. */
export function findClassOutput(
  outputs: readonly TensorValue[],
  data: DataDescription,
): TensorValue | undefined {
  if (data.anomaly) return outputs.find(({ name }) => name === ANOMALY_SCORE)
  const { classes = [], threshold, steps = 1 } = data
  return outputs
    .map((output) => splitSteps(output, data))
    // For a forecast, skip the outputs that `splitSteps` could not split into one row per step.
    .filter((split, index) => steps === 1 || split !== outputs[index])
    .find(({ type, shape }) => {
      const [, width = 1, ...others] = shape
      const isProbability = width === 1 && threshold !== undefined
      return type.startsWith('float') && others.length === 0 && (width === classes.length || isProbability)
    })
}

/** An output with one class per sample takes precedence. */
export function findMaskOutput(
  outputs: readonly TensorValue[],
  data: DataDescription,
): { output: TensorValue; layout: MaskLayout } | undefined {
  if (findClassOutput(outputs, data)) return undefined
  for (const output of outputs) {
    const layout = findMaskLayout(output, data)
    if (layout) return { output, layout }
  }
  return undefined
}

/** The outputs for a body of files that names none: `predict` if it can be derived, then all but a mask's scores. */
export function listDefaultOutputs(outputs: readonly TensorValue[], description: ModelInterface): string[] {
  const { data = {} } = description
  if (!hasClassNames(description) || (data.anomaly && data.anomaly.threshold === undefined)) return []
  const mask = findMaskOutput(outputs, data)?.output
  if (!mask && !findClassOutput(outputs, data)) return []
  return [PREDICT, ...outputs.filter((output) => output !== mask).map(({ name }) => name)]
}

function predictMask(outputs: readonly TensorValue[], data: DataDescription): TensorValue | undefined {
  const found = findMaskOutput(outputs, data)
  if (!found) return undefined
  const { output, layout } = found
  const { height, width } = layout
  const mask = toMask(output, layout, data.threshold)
  const invalidAt = mask.indexOf(NO_CLASS)
  if (invalidAt >= 0)
    throw new InvalidOutputError(
      `output ${output.name} is NaN for sample ${Math.floor(invalidAt / (height * width))}`,
    )
  return {
    name: PREDICT,
    type: 'int32',
    shape: [output.shape[0] ?? 1, height, width],
    data: new Int32Array(mask),
  }
}

/** The shape is [samples, classes], or [samples, steps, classes] for a forecast. */
function predictProbabilities(
  name: string,
  outputs: readonly TensorValue[],
  data: DataDescription,
): TensorValue {
  const { classes = [], steps = 1 } = data
  const { shape, data: scores } = findClassOutput(outputs, data) as TensorValue
  const [rows = 0, width = 1] = shape
  return {
    name,
    type: 'float32',
    shape: [rows / steps, ...(steps > 1 ? [steps] : []), classes.length],
    data: toProbabilities(scores as Float32Array, width, data),
  }
}

export function predictClassNames(outputs: readonly TensorValue[], data: DataDescription): TensorValue {
  const { threshold = 0 } = data.anomaly ?? data
  const classes = getClassNames(data) ?? []
  const found = findClassOutput(outputs, data)
  if (!found) {
    const binaryHint = 'or one that ends in Sigmoid for two classes; for a single logit, set outputs[0].holds'
    throw new InvalidTensorError(
      `${PREDICT} needs an output with a score for each of the ${classes.length} classes, ${binaryHint}`,
    )
  }
  const samples = found.shape[0] ?? 0
  const names: string[] = []
  for (const best of toPrediction(found, threshold).values as Float64Array) {
    if (Number.isNaN(best))
      throw new InvalidOutputError(`output ${found.name} is NaN for sample ${names.length}`)
    names.push(classes[best] ?? '')
  }
  const batch = outputs.find(({ name }) => name === found.name)?.shape[0] ?? samples
  return { name: PREDICT, type: 'string', shape: [batch, batch === 0 ? 1 : samples / batch], data: names }
}
