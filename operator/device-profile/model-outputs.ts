// Derives from an EdgeModel whether an actuator or a report can use it, and what its predictions mean. Pure.
import type { Actuator } from '#crds/device-profile/actuators.ts'
import { type Sensor, isCamera } from '#crds/device-profile/sensors.ts'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'

type Model = Pick<EdgeModelSpec, 'outputs'> | undefined

const MAX_LISTED_CLASSES = 10

export function getOutputKind(model: Model): 'Anomaly' | 'Forecast' | undefined {
  const { reconstruct, steps = 1 } = model?.outputs?.[0] ?? {}
  if (reconstruct) return 'Anomaly'
  return steps > 1 ? 'Forecast' : undefined
}

/** Describes the first class that the actuator switches on but the model never predicts. */
export function findClassProblem(
  actuator: Pick<Actuator, 'model' | 'switchOn' | 'switchOff'>,
  model: Model,
): string | undefined {
  const classes = listClasses(model)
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

/** A camera needs a model with an image input, and any other sensor a model with columns. None delivers both. */
export function findInputKindProblem(
  use: Pick<Actuator, 'model'>,
  model: Pick<EdgeModelSpec, 'inputs'> | undefined,
  sensor: Sensor | undefined,
): string | undefined {
  if (!model?.inputs || !sensor) return undefined
  const takes = new Set(model.inputs.map(nameInputKind))
  const delivers = isCamera(sensor) ? 'images' : 'columns'
  if (takes.size === 1 && takes.has(delivers)) return undefined
  const remedy =
    takes.size > 1 || takes.has('lists')
      ? `: use a model that takes only ${delivers}, or let an application call the agent`
      : ''
  return `EdgeModel ${use.model} takes ${[...takes].join(' and ')}, but sensor ${sensor.name} delivers ${delivers}${remedy}`
}

function nameInputKind({
  image,
  audio,
  columns,
  maskOf,
}: NonNullable<EdgeModelSpec['inputs']>[number]): string {
  if (maskOf !== undefined || columns?.some(({ padding }) => padding)) return 'lists'
  return image ? 'images' : audio ? 'audio' : 'columns'
}

function listClasses(model: Model): readonly string[] {
  const { reconstruct, classes = [] } = model?.outputs?.[0] ?? {}
  return reconstruct ? ['normal', 'anomaly'] : classes
}
