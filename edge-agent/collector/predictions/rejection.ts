// Explains why the agent has rejected a sample, without quoting it.
import type { Problem } from '../problems.ts'
import type { SampleRow } from './sample-buffer.ts'

interface Rejected {
  readonly model: string
  readonly columns: readonly string[]
  readonly sample: readonly SampleRow[]
}

/** Larger values overflow float32 when squared, so they say nothing about the model. Sensors use them as error codes. */
const isExtreme = (value: unknown): boolean => Math.abs(Number(value)) > 1e19

export function explainRejection(request: Rejected): Problem {
  const { model, columns, sample } = request
  const name = columns.find((_, column) => sample.some(({ values }) => isExtreme(values[column])))
  if (name === undefined) return { reason: 'ModelMismatch', message: describeMismatch(request) }
  const message = `a reading of ${name} is beyond ±1e19, and ${model} cannot predict from it: check the sensor, or clamp the property with minimum and maximum`
  return { reason: 'MessagesRefused', message }
}

function describeMismatch({ model, columns, sample }: Rejected): string {
  if (sample[0]?.jpeg) return `${model} rejects a frame: it is not a valid JPEG, or has too many pixels`
  const missing = columns.find((_, column) => sample.some(({ values }) => values[column] === null))
  if (missing === undefined)
    return `${model} does not accept the sensor's data: compare the sensor's properties with the inputs of the EdgeModel`
  const remedies = 'give the property a default, or configure missing values in the EdgeModel'
  return `${model} requires ${missing}, which is missing from a row: ${remedies}`
}
