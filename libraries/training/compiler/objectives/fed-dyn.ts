/*
 * FedDyn (Acar et al., 2021, equation 1) minimizes loss - ⟨h, w⟩ + α/2 · ‖w - reference‖², with gradient
 * g - h + α(w - reference). h is the client's loss gradient at the end of its previous round, initially zero.
 */
import { addScaled } from '../optimizers/gradient.ts'
import type { GradientRule, ObjectiveContext, ObjectiveOptions } from './objective.ts'

export function fedDyn(
  { alpha }: ObjectiveOptions<'FedDyn'>,
  { builder, constant }: ObjectiveContext,
): GradientRule {
  return (parameter) => {
    const distance = builder.add('Sub', [parameter.name, constant(parameter, 'reference')])
    const pulled = addScaled(builder, parameter.gradient, { value: distance, factor: alpha })
    return builder.add('Sub', [pulled, constant(parameter, 'dynamicGradient')])
  }
}
