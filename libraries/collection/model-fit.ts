// Says why an actuator or a report cannot use an EdgeModel. Pure.
import type { Actuator } from '#crds/device-profile/actuators.ts'
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { resolveCalendar } from '#crds/device-profile/readings.ts'
import { type Sensor, isCamera } from '#crds/device-profile/sensors.ts'
import type { ModelFacts } from '#federation/sites/model-facts.ts'
import { formatClauses } from '#util/text/shorten.ts'

/** An actuator or a report. */
export type ModelUse = Pick<Actuator, 'model' | 'dataset' | 'switchOn' | 'switchOff'>

type Sources = Pick<DeviceProfileSpec, 'sensors' | 'datasets'>

const MAX_LISTED_CLASSES = 10
const MAX_LISTED_COLUMNS = 3

/** Finds the sensor whose readings are the model's input. */
export function findSensor(
  { dataset }: Pick<ModelUse, 'dataset'>,
  { sensors, datasets }: Sources,
): Sensor | undefined {
  const { sensor } = datasets.find(({ name }) => name === dataset) ?? {}
  return sensors?.find(({ name }) => name === sensor)
}

export function findCalendar(
  use: Pick<ModelUse, 'dataset'>,
  spec: Sources,
): ReturnType<typeof resolveCalendar> | undefined {
  const { calendar } = spec.datasets.find(({ name }) => name === use.dataset) ?? {}
  return calendar && resolveCalendar(calendar, findSensor(use, spec))
}

export function findMismatch(use: ModelUse, model: ModelFacts, spec: Sources): string | undefined {
  if (model.takes.length === 0)
    return model.isWeightsOnly
      ? `EdgeModel ${use.model} is a safetensors file, which agents store but do not serve: use an ONNX model`
      : `EdgeModel ${use.model} has no inputs`
  return (
    findInputKindProblem(use, model, findSensor(use, spec)) ??
    findClassProblem(use, model) ??
    findMissingColumns(use, model, spec)
  )
}

/** Describes the first class in the actuator's `switchOn` or `switchOff` that the model does not have. */
export function findClassProblem(
  actuator: Pick<Actuator, 'model' | 'switchOn' | 'switchOff'>,
  { classes }: ModelFacts,
): string | undefined {
  for (const field of ['switchOn', 'switchOff'] as const) {
    const wanted = actuator[field]?.class
    if (wanted === undefined || classes.includes(wanted)) continue
    const more = classes.length > MAX_LISTED_CLASSES ? ' and more' : ''
    const known =
      classes.length === 0
        ? 'no classes; declare them in its outputs, or use atLeast and below'
        : `the classes ${classes.slice(0, MAX_LISTED_CLASSES).join(', ')}${more}`
    return `${field}.class is "${wanted}", but EdgeModel ${actuator.model} has ${known}`
  }
  return undefined
}

/** Checks that the sensor delivers all inputs of the model. Cameras deliver only images, other sensors only columns. */
export function findInputKindProblem(
  use: Pick<Actuator, 'model'>,
  { takes }: ModelFacts,
  sensor: Sensor | undefined,
): string | undefined {
  if (!sensor) return undefined
  const delivers = isCamera(sensor) ? 'images' : 'columns'
  if (takes.every((kind) => kind === delivers)) return undefined
  const remedy =
    takes.length > 1 || takes.includes('lists')
      ? `: use a model that takes only ${delivers}, or let an application call the agent`
      : ''
  return `EdgeModel ${use.model} takes ${takes.join(' and ')}, but sensor ${sensor.name} delivers ${delivers}${remedy}`
}

function findMissingColumns(use: ModelUse, { columns }: ModelFacts, spec: Sources): string | undefined {
  const sensor = findSensor(use, spec)
  const { hour, weekday, weekend } = findCalendar(use, spec) ?? {}
  const known = new Set([...(sensor?.properties ?? []).map(({ name }) => name), hour, weekday, weekend])
  const missing = columns.filter((column) => !known.has(column))
  if (missing.length === 0) return undefined
  return `EdgeModel ${use.model} needs ${formatClauses(missing, MAX_LISTED_COLUMNS, ', ')}, which sensor ${sensor?.name ?? ''} does not provide`
}
