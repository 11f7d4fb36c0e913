/* The formulas of compiler/objectives/ and compiler/step/clipping.ts, for a gradient that got its noise on the host. */
import { NORM_OFFSET } from '../../compiler/step/clipping.ts'
import type { GradientClipping, Objective } from '../../configuration.ts'
import type { Constants } from '../objective-constants.ts'

export function addObjectiveTerm(
  gradient: Float32Array,
  parameters: Float32Array,
  objective: Objective,
  { reference, serverControl, clientControl, dynamicGradient }: Constants,
): void {
  const addDifference = (factor: number, one?: Float32Array, other?: Float32Array): void => {
    for (let i = 0; i < gradient.length; i++)
      gradient[i] = (gradient[i] as number) + factor * ((one?.[i] ?? 0) - (other?.[i] ?? 0))
  }
  switch (objective.type) {
    case 'Plain':
      return
    case 'Proximal':
      addDifference(objective.mu, parameters, reference)
      return
    case 'Scaffold':
      addDifference(1, serverControl, clientControl)
      return
    case 'FedDyn':
      addDifference(objective.alpha, parameters, reference)
      addDifference(-1, dynamicGradient)
  }
}

export function clipGradient(gradient: Float32Array, { type, maximum }: GradientClipping): void {
  if (type === 'Value') {
    for (let i = 0; i < gradient.length; i++)
      gradient[i] = Math.max(-maximum, Math.min(maximum, gradient[i] as number))
    return
  }
  let squares = 0
  for (const value of gradient) squares += value * value
  const factor = Math.min(1, maximum / (Math.sqrt(squares) + NORM_OFFSET))
  for (let i = 0; i < gradient.length; i++) gradient[i] = (gradient[i] as number) * factor
}
