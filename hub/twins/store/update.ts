// Validates one twin from a collector. Written without zod, because it runs for every prediction of the fleet.
import type { ActuatorState, DevicePrediction, TwinUpdate } from '#federation/wire/generated/tributary.ts'
import { TWIN_LIMITS } from '#federation/wire/reports/twins.ts'
import type { Twin, TwinActuator, TwinPrediction } from './twin.ts'

/** The names that a collector accepts from its devices. */
const DEVICE = /^[^/+#\p{Cc}\p{Cs}\p{Noncharacter_Code_Point}]{1,128}$/u
/** A sensor with steps of a day keeps a device for three days; this only has to keep the time a valid date. */
const MAX_AGE_MS = 365 * 86_400_000
const NO_ACTUATORS: readonly TwinActuator[] = []

export const isDeviceName = (name: string): boolean => DEVICE.test(name)

/** Returns undefined if the update is invalid. */
export function readUpdate(
  { device, prediction, actuators }: TwinUpdate,
  classNames: readonly string[],
  nowMs: number,
): Pick<Twin, 'prediction' | 'actuators'> | undefined {
  const areValid = actuators.length <= TWIN_LIMITS.actuators && actuators.every(isValidActuator)
  if (!areValid || !isDeviceName(device)) return undefined
  if (prediction && !(isBounded(prediction) && isMeaningful(prediction, classNames))) return undefined
  return {
    ...(prediction && { prediction: toPrediction(prediction, classNames, nowMs) }),
    actuators: actuators.length > 0 ? actuators.map(toActuator) : NO_ACTUATORS,
  }
}

function isValidActuator({ name, desired = '', delivered = '' }: ActuatorState): boolean {
  return /^[a-z0-9-]{1,63}$/.test(name) && Math.max(desired.length, delivered.length) <= TWIN_LIMITS.text
}

function isBounded({ classes, candidates, probabilities, values }: DevicePrediction): boolean {
  return (
    Math.max(classes.length, values.length) <= TWIN_LIMITS.values &&
    candidates.length <= TWIN_LIMITS.candidates &&
    candidates.length === probabilities.length
  )
}

function isMeaningful(prediction: DevicePrediction, names: readonly string[]): boolean {
  const { classes, candidates, probabilities, values, score } = prediction
  const isClass = (position: number) => (names[position]?.length ?? Infinity) <= TWIN_LIMITS.text
  const isClassified = classes.length > 0 || score !== undefined
  return (
    isClassified !== values.length > 0 &&
    [...classes, ...candidates].every(isClass) &&
    probabilities.every((each) => each >= 0 && each <= 1) &&
    [...values, score ?? 0].every(Number.isFinite)
  )
}

/** Without this, the float32 nearest to 0.1 would be served as 0.10000000149011612. */
const round = (value: number): number => Number(value.toPrecision(7))

function toPrediction(prediction: DevicePrediction, names: readonly string[], nowMs: number): TwinPrediction {
  const { modelVersion, ageMs, candidates, probabilities, values, score } = prediction
  const classes = prediction.classes.map((position) => names[position] ?? '')
  const ranked = candidates.map(
    (position, index) => [names[position] ?? '', round(probabilities[index] ?? 0)] as const,
  )
  return {
    modelVersion,
    timeMs: nowMs - Math.min(ageMs, MAX_AGE_MS),
    ...(classes[0] !== undefined && { class: classes[0] }),
    ...(classes.length > 1 && { classes }),
    ...(ranked.length > 0 && { probabilities: Object.fromEntries(ranked) }),
    ...(values.length > 0 && { values: values.map(round) }),
    ...(score !== undefined && { score: round(score) }),
  }
}

function toActuator({ name, desired, delivered, failSafe }: ActuatorState): TwinActuator {
  return {
    name,
    ...(desired !== undefined && { desired }),
    ...(delivered !== undefined && { delivered }),
    failSafe,
  }
}

/** The memory of a twin with its entries in the store, without its texts and lists. */
const TWIN_BYTES = 800
const TEXT_BYTES = 24

/** Counts every text as if it were a copy with two bytes per character. */
export function estimateBytes({ device, prediction, actuators }: Twin): number {
  const { classes = [], values = [], probabilities = {} } = prediction ?? {}
  const texts = [
    device,
    device,
    prediction?.class ?? '',
    ...classes,
    ...Object.keys(probabilities),
    ...actuators.flatMap(({ name, desired = '', delivered = '' }) => [name, desired, delivered]),
  ]
  return texts.reduce((sum, { length }) => sum + TEXT_BYTES + 2 * length, TWIN_BYTES + 8 * values.length)
}
