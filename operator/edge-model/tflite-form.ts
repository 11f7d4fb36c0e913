// Reports whether the versions of a model with a .tflite source have that form. Pure.
import type { ModelState, ModelVersion } from '#federation/wire/generated/tributary.ts'
import { tryParseJson } from '#util/attempt.ts'
import { describeVerdict, QuantizationVerdict } from '#training/tflite/quantized/verdict.ts'
import type { ConditionInput } from '../runtime/conditions.ts'
import type { Observation } from './types.ts'

const TYPE = 'TfliteAvailable'
const REASONS = ['TfliteAvailable', 'TfliteOmitted', 'TfliteWithheld'] as const

/** Omitted for ordinary models, and kept while the hub's state is missing. It never affects Ready. */
export function buildTfliteConditions(
  { model }: { readonly model: Pick<Observation['model'], 'spec' | 'status'> },
  state: ModelState | undefined,
): ConditionInput[] {
  const hasSettings = model.spec.quantization !== undefined
  if (state) return describeQuantized(state, hasSettings) ?? describeLatest(state.versions, hasSettings)
  const last = model.status?.conditions?.find(({ type }) => type === TYPE)
  return last ? report(REASONS.find((reason) => reason === last.reason) ?? 'TfliteOmitted', last.message) : []
}

export function toQuantizationStatus({ quantization }: ModelVersion): { quantization?: QuantizationVerdict } {
  const verdict = quantization && QuantizationVerdict.safeParse(tryParseJson(quantization)).data
  return verdict ? { quantization: verdict } : {}
}

/** Describes the version that the fleet is to serve, because that decides what devices get. */
function describeQuantized(
  { versions, rollout }: ModelState,
  hasSettings: boolean,
): ConditionInput[] | undefined {
  const find = (number: number | undefined) => versions.find(({ version }) => version === number)
  const target = find(rollout?.candidate) ?? find(rollout?.stable) ?? versions[0]
  const verdict = target && toQuantizationStatus(target).quantization
  if (!verdict) return undefined
  const finding = describeVerdict(verdict, `version ${target.version}`)
  const note =
    hasSettings && verdict.state !== 'Imported'
      ? '; a change of spec.quantization applies only to new versions'
      : ''
  return report(verdict.offered ? TYPE : 'TfliteWithheld', `${finding}${note}`)
}

function describeLatest(versions: readonly ModelVersion[], hasSettings: boolean): ConditionInput[] {
  const [latest] = versions
  if (!latest) return []
  const unused =
    hasSettings && latest.quantization === undefined
      ? '; spec.quantization has no effect, because the version is not quantized'
      : ''
  if (latest.tflite)
    return report(TYPE, `the newest version, ${latest.version}, is published as ONNX and as .tflite${unused}`)
  return describeOmission(
    latest,
    versions.find(({ tflite }) => tflite),
    unused,
  )
}

function describeOmission(
  { version, tfliteOmission }: ModelVersion,
  newestWithForm: ModelVersion | undefined,
  unused: string,
): ConditionInput[] {
  if (!newestWithForm && tfliteOmission === undefined && unused === '') return []
  const cause = tfliteOmission ?? 'it does not descend from a .tflite file'
  const other = newestWithForm ? `; version ${newestWithForm.version} is the newest with a .tflite form` : ''
  return report('TfliteOmitted', `version ${version} is published as ONNX only: ${cause}${other}${unused}`)
}

function report(reason: (typeof REASONS)[number], message: string): ConditionInput[] {
  return [{ type: TYPE, status: reason === TYPE ? 'True' : 'False', reason, message }]
}
