/* An optimizer emits the nodes that update one parameter. The host initializes and stores its state tensors. */
import type { GraphBuilder } from '../../graph/builder.ts'
import type { Optimizer } from '../../configuration.ts'
import type { Trainable } from './gradient.ts'

export type OptimizerOptions<Type extends Optimizer['type']> = Extract<Optimizer, { type: Type }>

/** Scalar graph inputs 1/(1 - beta1^t) and 1/(1 - beta2^t) for step t = 1, 2, … */
export interface Corrections {
  first: string
  second: string
}

export interface StateRule {
  /** The tensor's name is the parameter's name plus this suffix. */
  kind: string
  /** Initial value of every element. Defaults to 0. */
  initial?: number
  /** Emits the nodes that compute the new value from the previous one. */
  next: (previous: string) => string
}

export interface OptimizerContext {
  builder: GraphBuilder
  /** Scalar graph input. */
  learningRate: string
  /** Declares the bias correction inputs on first use. */
  corrections: () => Corrections
  /** Declares a state tensor for the parameter and returns the tensor's new value. */
  state: (parameter: Trainable, rule: StateRule) => string
}

/** Returns the parameter's new value. */
export type UpdateRule = (parameter: Trainable) => string

/** w - rate · direction, where rate is a scalar. */
export function descend(
  builder: GraphBuilder,
  name: string,
  { direction, rate }: { direction: string; rate: string },
): string {
  return builder.add('Sub', [name, builder.add('Mul', [direction, rate])], {}, `${name}.next`)
}

/** factor · previous + summand */
export function decayingSum(
  builder: GraphBuilder,
  { previous, factor, summand }: { previous: string; factor: number; summand: string },
): string {
  const decayed = builder.add('Mul', [previous, builder.scalar(factor)])
  return builder.add('Add', [decayed, summand], {}, `${previous}.next`)
}

export function square(builder: GraphBuilder, value: string): string {
  return builder.add('Mul', [value, value])
}
