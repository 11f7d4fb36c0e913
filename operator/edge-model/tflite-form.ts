// Reports whether the versions of a model with a .tflite source have that form. Pure.
import type { ModelState } from '#federation/wire/generated/tributary.ts'
import type { ConditionInput } from '../runtime/conditions.ts'
import type { Observation } from './types.ts'

const TYPE = 'TfliteAvailable'

/** Omitted for ordinary models, and kept while the hub's state is missing. It never affects Ready. */
export function buildTfliteConditions(
  { model }: { readonly model: Pick<Observation['model'], 'status'> },
  state: ModelState | undefined,
): ConditionInput[] {
  if (!state) {
    const last = model.status?.conditions?.find(({ type }) => type === TYPE)
    if (!last) return []
    return [last.status === 'True' ? available(last.message) : omitted(last.message)]
  }
  const [latest] = state.versions
  const newestWithForm = state.versions.find(({ tflite }) => tflite !== undefined)
  if (!latest || (!newestWithForm && latest.tfliteOmission === undefined)) return []
  if (latest.tflite)
    return [available(`the newest version, ${latest.version}, is published as ONNX and as .tflite`)]
  const cause = latest.tfliteOmission ?? 'it does not descend from a .tflite file'
  const other = newestWithForm ? `; version ${newestWithForm.version} is the newest with a .tflite form` : ''
  return [omitted(`version ${latest.version} is published as ONNX only: ${cause}${other}`)]
}

function available(message: string): ConditionInput {
  return { type: TYPE, status: 'True', reason: 'TfliteAvailable', message }
}

function omitted(message: string): ConditionInput {
  return { type: TYPE, status: 'False', reason: 'TfliteOmitted', message }
}
