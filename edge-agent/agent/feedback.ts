// Scores a cached prediction against ground-truth labels that arrive later. A label is either the true class name, if
// the EdgeModel declares classes, or the expected output. Errors name the invalid field and the remedy.
import { z } from 'zod'

import { PREDICT } from './class-names.ts'
import { Refusal } from './http-errors.ts'
import { type Prediction, type Share, differences, predictionOf } from './predictions.ts'
import type { RememberedAnswer } from './remembered-answers.ts'
import { AnyArray, boundedArray } from './request-body.ts'
import { listed } from './table-request.ts'
import { DATATYPES } from './tensors.ts'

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

/** Counts the wrongly predicted samples. @throws HttpError */
export function judge(answer: RememberedAnswer, { outputs }: Feedback): Share {
  const labels = outputs.map((label, index) => {
    const field = `outputs.${index}`
    const data = elementsOf(label, field)
    if (label.name === PREDICT && answer.classes) return classesOf(data, answer, field)
    const prediction = answer.predictions.find(({ name }) => name === label.name)
    if (prediction) return truthOf(data, prediction, field)
    const known = [...answer.predictions.map(({ name }) => name), ...(answer.classes ? [PREDICT] : [])]
    throw new Refusal(400, `${field}.name is ${label.name}; the response had the outputs ${known.join(', ')}`)
  })
  const named = labels.map(({ name }) => name)
  return differences(
    labels,
    answer.predictions.filter(({ name }) => named.includes(name)),
  )
}

type Element = string | number

/** Flattens and validates the label's elements. */
function elementsOf({ shape, datatype, data }: Label, field: string): Element[] {
  const elements: unknown[] = data.flat(16)
  const count = shape.reduce((product, size) => product * size, 1)
  if (elements.length !== count)
    throw new Refusal(
      400,
      `${field}.data has ${elements.length} elements, ${count} expected for shape [${shape.join(', ')}]`,
    )
  const wanted = datatype === DATATYPES.string ? 'string' : datatype === DATATYPES.bool ? 'boolean' : 'number'
  const wrong = elements.findIndex((element) => typeof element !== wanted)
  if (wrong >= 0)
    throw new Refusal(400, `${field}.data: element ${wrong} is not a ${wanted}, which ${datatype} requires`)
  return elements.map((element) => (typeof element === 'string' ? element : Number(element)))
}

/** Converts true class names to the expected prediction. */
function classesOf(names: readonly Element[], answer: RememberedAnswer, field: string): Prediction {
  const { classes = [], classOutput, predictions } = answer
  const prediction = predictions.find(({ name }) => name === classOutput)
  if (!prediction) throw new Refusal(400, `${field}.name is ${PREDICT}, but the response had no class scores`)
  const indices = names.map((name) => classes.indexOf(String(name)))
  const unknown = indices.indexOf(-1)
  if (unknown < 0) return truthOf(indices, prediction, field)
  throw new Refusal(
    400,
    `${field}.data: element ${unknown} is not a known class; expected one of ${listed(classes)}`,
  )
}

/** Converts labels to the expected prediction. Accepts one value per sample, or the output's full shape. */
function truthOf(data: readonly Element[], prediction: Prediction, field: string): Prediction {
  const { name, kind, width, values } = prediction
  const samples = values.length
  const isText = kind === 'text'
  if (data.some((element) => (typeof element === 'string') !== isText))
    throw new Refusal(400, `${field}.datatype: output ${name} has ${isText ? 'strings' : 'numbers'}`)
  const elements = isText ? data.map(String) : Float64Array.from(data, Number)
  if (data.length === samples) return { ...prediction, values: elements }
  if (data.length === samples * width) {
    const type = isText ? 'string' : 'float64'
    return {
      ...prediction,
      values: predictionOf({ name, type, shape: [samples, width], data: elements }).values,
    }
  }
  const expected = width === 1 ? samples : `${samples} (one per sample) or ${samples * width}`
  throw new Refusal(
    400,
    `${field}.data has ${data.length} elements; expected for output ${name}: ${expected}`,
  )
}
