/* The optimizers match those of torch.optim. All except AdamW add the weight decay to the gradient. */
import type { GraphBuilder } from '../../graph/builder.ts'
import type { Optimizer } from '../../configuration.ts'
import { addScaled, type Trainable } from './gradient.ts'
import type { StateTensor } from '../../manifest.ts'
import { adagrad } from './adagrad.ts'
import { adamW } from './adam-w.ts'
import { adam } from './adam.ts'
import type { Corrections, OptimizerContext, OptimizerOptions, UpdateRule } from './optimizer.ts'
import { rmsProp } from './rms-prop.ts'
import { sgd } from './sgd.ts'
import { yogi } from './yogi.ts'

const RULES: {
  readonly [Type in Optimizer['type']]: (
    options: OptimizerOptions<Type>,
    context: OptimizerContext,
  ) => UpdateRule
} = { SGD: sgd, Adam: adam, AdamW: adamW, Adagrad: adagrad, RMSProp: rmsProp, Yogi: yogi }

export interface Update {
  /** Maps each parameter name to its new value. */
  parameters: Map<string, string>
  state: StateTensor[]
  learningRate: string
  corrections?: Corrections
}

/** Gives each gradient its own graph output. Used instead of an optimizer when the host updates the parameters. */
export function emitGradientOutputs(
  builder: GraphBuilder,
  trainable: readonly Trainable[],
): Map<string, string> {
  const given = new Set(builder.inputs.map(({ name }) => name))
  const outputs = new Map<string, string>()
  for (const { name, gradient } of trainable) {
    const isOwn = builder.producer(gradient) !== undefined && !given.has(gradient)
    const output = isOwn ? gradient : builder.add('Identity', [gradient], {}, `${name}.gradient`)
    given.add(output)
    outputs.set(name, output)
  }
  return outputs
}

export function emitOptimizer(
  builder: GraphBuilder,
  optimizer: Optimizer,
  trainable: readonly Trainable[],
): Update {
  const learningRate = builder.input('learning_rate', [])
  const update: Update = { parameters: new Map(), state: [], learningRate }
  const rule = RULES[optimizer.type](optimizer as never, createContext(builder, update))
  for (const parameter of trainable) {
    const gradient = withDecay(builder, optimizer, parameter)
    update.parameters.set(parameter.name, rule({ ...parameter, gradient }))
  }
  return update
}

function createContext(builder: GraphBuilder, update: Update): OptimizerContext {
  return {
    builder,
    learningRate: update.learningRate,
    corrections: () => {
      update.corrections ??= {
        first: builder.input('correction_1', []),
        second: builder.input('correction_2', []),
      }
      return update.corrections
    },
    state: ({ name, shape }, { kind, initial = 0, next }) => {
      const input = builder.input(`${name}.${kind}`, shape)
      const output = next(input)
      update.state.push({ name: input, output, shape: [...shape], initial })
      return output
    },
  }
}

function withDecay(builder: GraphBuilder, optimizer: Optimizer, { name, gradient }: Trainable): string {
  if (optimizer.type === 'AdamW' || optimizer.weightDecay === 0) return gradient
  return addScaled(builder, gradient, { value: name, factor: optimizer.weightDecay })
}
