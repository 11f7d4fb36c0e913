/*
 * FedDyn (Acar et al., "Federated Learning Based on Dynamic Regularization", 2021, equation 1) minimizes loss - ⟨h, w⟩
 * + α/2 · ‖w - reference‖². Its gradient is g - h + α(w - reference), where h is the gradient of this client's loss at
 * the end of its previous round, initially zero.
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
