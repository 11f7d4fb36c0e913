/* SCAFFOLD (Karimireddy et al., 2020) uses g + c - cᵢ. c is the server's control variate, cᵢ the client's. */
import { addScaled } from '../optimizers/gradient.ts'
import type { GradientRule, ObjectiveContext } from './objective.ts'

export function scaffold({ builder, constant }: ObjectiveContext): GradientRule {
  return (parameter) => {
    const controls = [constant(parameter, 'serverControl'), constant(parameter, 'clientControl')]
    const correction = builder.add('Sub', controls)
    return addScaled(builder, parameter.gradient, { value: correction, factor: 1 })
  }
}
