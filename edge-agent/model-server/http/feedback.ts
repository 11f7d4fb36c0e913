// Scores a cached prediction against labels that arrive later: true class names or expected output values.
import * as z from 'zod'

import { NO_THRESHOLD, PREDICT } from '#answers/outputs/class-names.ts'
import { HttpError } from './errors.ts'
import { IGNORED } from '#answers/outputs/masks.ts'
import {
  type Prediction,
  type BadRatio,
  countDifferences,
  toPrediction,
} from '#answers/outputs/predictions.ts'
import type { CachedPrediction } from './prediction-cache.ts'
import { AnyArray, boundedArray } from './request-body.ts'
import { formatNames } from './table-request.ts'
import { DATATYPES } from '#answers/json-tensors.ts'

const Label = z.object({
  name: z.string(),
  shape: boundedArray(z.int().min(0), 16),
  datatype: z.enum(Object.values(DATATYPES)),
  data: AnyArray,
})
type Label = z.infer<typeof Label>

export const Feedback = z.object({
  id: z.string().max(1024),
  outputs: boundedArray(Label, 64).refine(({ length }) => length > 0, 'expected at least one output'),
})
export type Feedback = z.infer<typeof Feedback>

/** Counts the wrongly predicted samples. Throws HttpError for invalid labels. */
export function scoreFeedback(cached: CachedPrediction, { outputs }: Feedback): BadRatio {
  if (cached.predictions.length === 0)
    throw new HttpError(400, `the prediction cannot be scored: ${NO_THRESHOLD}`)
  const labels = outputs.map((label, index) => {
    const field = `outputs.${index}`
    const data = flattenLabel(label, field)
    const name = label.name === PREDICT ? (cached.classOutput ?? PREDICT) : label.name
    const mask = cached.predictions.find((each) => each.kind === 'mask' && each.name === name)
    if (mask) return maskToTruth(data, mask, cached, field)
    if (label.name === PREDICT && cached.classes) return classNamesToTruth(data, cached, field)
    const prediction = cached.predictions.find(({ name }) => name === label.name)
    if (prediction) return valuesToTruth(data, prediction, field)
    const outputNames = [...cached.predictions.map(({ name }) => name), ...(cached.classes ? [PREDICT] : [])]
    throw new HttpError(
      400,
      `${field}.name is ${label.name}; the response had the outputs ${outputNames.join(', ')}`,
    )
  })
  const labelNames = labels.map(({ name }) => name)
  return countDifferences(
    labels,
    cached.predictions.filter(({ name }) => labelNames.includes(name)),
  )
}

type Element = string | number

function flattenLabel({ shape, datatype, data }: Label, field: string): Element[] {
  const elements: unknown[] = data.flat(16)
  const count = shape.reduce((product, size) => product * size, 1)
  if (elements.length !== count)
    throw new HttpError(
      400,
      `${field}.data has ${elements.length} elements, ${count} expected for shape [${shape.join(', ')}]`,
    )
  const expectedType =
    datatype === DATATYPES.string ? 'string' : datatype === DATATYPES.bool ? 'boolean' : 'number'
  const wrong = elements.findIndex((element) => typeof element !== expectedType)
  if (wrong >= 0)
    throw new HttpError(
      400,
      `${field}.data: element ${wrong} is not a ${expectedType}, which ${datatype} requires`,
    )
  return elements.map((element) => (typeof element === 'string' ? element : Number(element)))
}

/** The label has a class index for each pixel of the model's input, which is the image after resizing and cropping. */
function maskToTruth(
  pixels: readonly Element[],
  prediction: Prediction,
  { classes = [], ignore = [] }: CachedPrediction,
  field: string,
): Prediction {
  const { length } = prediction.values
  if (pixels.length !== length)
    throw new HttpError(
      400,
      `${field}.data has ${pixels.length} elements; expected ${length}, a class index for each pixel of ${PREDICT}`,
    )
  const ignored = new Set(
    ignore.map((value) =>
      typeof value === 'string' && classes.includes(value) ? classes.indexOf(value) : Number(value),
    ),
  )
  const values = Int16Array.from(pixels, (pixel, at) => {
    if (typeof pixel === 'number' && ignored.has(pixel)) return IGNORED
    if (typeof pixel === 'number' && classes[pixel] !== undefined) return pixel
    throw new HttpError(
      400,
      `${field}.data: element ${at} is not a class index from 0 to ${classes.length - 1}`,
    )
  })
  return { ...prediction, values }
}

function classNamesToTruth(names: readonly Element[], cached: CachedPrediction, field: string): Prediction {
  const { classes = [], classOutput, predictions } = cached
  const prediction = predictions.find(({ name }) => name === classOutput)
  if (!prediction)
    throw new HttpError(400, `${field}.name is ${PREDICT}, but the response had no class scores`)
  const indices = names.map((name) => classes.indexOf(String(name)))
  const unknown = indices.indexOf(-1)
  if (unknown < 0) return valuesToTruth(indices, prediction, field)
  throw new HttpError(
    400,
    `${field}.data: element ${unknown} is not a known class; expected one of ${formatNames(classes)}`,
  )
}

/** Converts labels to the expected prediction. Accepts one value per sample, or the output's full shape. */
function valuesToTruth(data: readonly Element[], prediction: Prediction, field: string): Prediction {
  const { name, kind, width, values } = prediction
  const samples = values.length
  const isText = kind === 'text'
  if (data.some((element) => (typeof element === 'string') !== isText))
    throw new HttpError(400, `${field}.datatype: output ${name} has ${isText ? 'strings' : 'numbers'}`)
  const elements = isText ? data.map(String) : Float64Array.from(data, Number)
  if (data.length === samples) return { ...prediction, values: elements }
  if (data.length === samples * width) {
    const type = isText ? 'string' : 'float64'
    return {
      ...prediction,
      values: toPrediction({ name, type, shape: [samples, width], data: elements }).values,
    }
  }
  const expected = width === 1 ? samples : `${samples} (one per sample) or ${samples * width}`
  throw new HttpError(
    400,
    `${field}.data has ${data.length} elements; expected for output ${name}: ${expected}`,
  )
}
