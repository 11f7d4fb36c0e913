/* torch.optim.AdamW (Loshchilov and Hutter, 2019). Weight decay directly multiplies w by (1 - rate · decay). */
import { adamStep } from './adam.ts'
import type { OptimizerContext, OptimizerOptions, UpdateRule } from './optimizer.ts'

export function adamW(options: OptimizerOptions<'AdamW'>, context: OptimizerContext): UpdateRule {
  const { builder, learningRate } = context
  const emitStep = adamStep(options, context)
  const decay = builder.add('Mul', [learningRate, builder.scalar(options.weightDecay)])
  const decayFactor = builder.add('Sub', [builder.scalar(1), decay])
  return (parameter) => {
    const shrunk =
      options.weightDecay === 0 ? parameter.name : builder.add('Mul', [parameter.name, decayFactor])
    return builder.add('Sub', [shrunk, emitStep(parameter)], {}, `${parameter.name}.next`)
  }
}
