// Derives from an EdgeModel's outputs what its predictions mean to an actuator. Pure.
import type { Actuator } from '#crds/device-profile/actuators.ts'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'

type Model = Pick<EdgeModelSpec, 'outputs'> | undefined

const MAX_LISTED_CLASSES = 10

export function getOutputKind(model: Model): 'Anomaly' | 'Forecast' | undefined {
  const { reconstruct, steps = 1 } = model?.outputs?.[0] ?? {}
  if (reconstruct) return 'Anomaly'
  return steps > 1 ? 'Forecast' : undefined
}

/** Describes the first class that the actuator switches on but the model never predicts. */
export function findClassProblem(actuator: Actuator, model: Model): string | undefined {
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

function listClasses(model: Model): readonly string[] {
  const { reconstruct, classes = [] } = model?.outputs?.[0] ?? {}
  return reconstruct ? ['normal', 'anomaly'] : classes
}
