/*
 * FedProx (Li et al., 2020) adds μ/2 · ‖w - reference‖² to the loss, where the reference is the global model.
 * Ditto (Li et al., 2021) trains its personal model v with the same objective and μ = λ, starting from v.
 */
import { addScaled } from '../optimizers/gradient.ts'
import type { GradientRule, ObjectiveContext, ObjectiveOptions } from './objective.ts'

export function proximal(
  { mu }: ObjectiveOptions<'Proximal'>,
  { builder, constant }: ObjectiveContext,
): GradientRule {
  return (parameter) => {
    const distance = builder.add('Sub', [parameter.name, constant(parameter, 'reference')])
    return addScaled(builder, parameter.gradient, { value: distance, factor: mu })
  }
}
