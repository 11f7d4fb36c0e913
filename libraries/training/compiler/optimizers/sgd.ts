/*
 * torch.optim.SGD without dampening: m' = momentum · m + g; w' = w - rate · m'. The Nesterov direction is g + momentum
 * · m'. The update of m (or of w, without momentum) is fused into the gradient's Gemm.
 */
import type { GraphBuilder } from '../../graph/builder.ts'
import { findFusableGemm, addScaled, type Trainable } from './gradient.ts'
import { descend, type OptimizerContext, type OptimizerOptions, type UpdateRule } from './optimizer.ts'

export function sgd({ momentum, nesterov }: OptimizerOptions<'SGD'>, context: OptimizerContext): UpdateRule {
  const { builder, learningRate } = context
  if (momentum === 0) return (parameter) => emitPlainStep(builder, parameter, learningRate)
  const ahead = nesterov ? nesterovStep(momentum, context) : undefined
  return (parameter) => {
    let previous = ''
    const moment = context.state(parameter, {
      kind: 'momentum',
      next: (state) => {
        previous = state
        const sum = { value: state, factor: momentum, base: `${state}.next` }
        return addScaled(builder, parameter.gradient, sum)
      },
    })
    return ahead
      ? ahead(parameter, { previous, moment })
      : descend(builder, parameter.name, { direction: moment, rate: learningRate })
  }
}

/** Emits w - rate · gradient, fused into the gradient's Gemm if there is one. */
function emitPlainStep(builder: GraphBuilder, { name, gradient }: Trainable, learningRate: string): string {
  const product = findFusableGemm(builder, gradient)
  if (!product) return descend(builder, name, { direction: gradient, rate: learningRate })
  builder.recordFusion('UpdateInProduct')
  const [left = '', right = ''] = product.inputs
  const step = builder.add('Mul', [left, builder.add('Neg', [learningRate])])
  return builder.add('Gemm', [step, right, name], product.attributes, `${name}.next`)
}

/** Uses g + momentum · m' = (1 + momentum) · m' - momentum · m to avoid reading the gradient again. */
function nesterovStep(
  momentum: number,
  { builder, learningRate }: OptimizerContext,
): (parameter: Trainable, moments: { previous: string; moment: string }) => string {
  const forth = builder.add('Mul', [learningRate, builder.scalar(1 + momentum)])
  const back = builder.add('Mul', [learningRate, builder.scalar(momentum)])
  return ({ name }, { previous, moment }) => {
    const raised = builder.add('Add', [name, builder.add('Mul', [previous, back])])
    return builder.add('Sub', [raised, builder.add('Mul', [moment, forth])], {}, `${name}.next`)
  }
}
