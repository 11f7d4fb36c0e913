/*
 * Reverse-mode differentiation: emits the gradient of the loss for every trainable parameter. If a value has several
 * uses, their gradients are summed. Gradients flow only through float32 values.
 */
import type { GraphBuilder } from '../../graph/builder.ts'
import type { Forward } from './forward.ts'
import type { Backward, InputGradients } from '../../operators/common/operator.ts'
import { sumGradients } from '../../operators/common/gradient-sum.ts'

/** Backpropagates the output gradients `seeds` to `parameters`. Omits parameters that receive no gradient. */
export function emitBackward(
  { builder, steps, types }: Pick<Forward, 'builder' | 'steps' | 'types'>,
  seeds: ReadonlyMap<string, string>,
  parameters: readonly string[],
): Map<string, string> {
  const needed = findDependents({ steps, types }, parameters)
  const partial = new PartialGradients(builder)
  for (const [output, dy] of seeds) partial.add(output, dy)
  for (const { node, backward } of steps.toReversed()) {
    if (!node.inputs.some((name) => needed.has(name))) continue
    const gradients = applyBackward(
      backward,
      node.outputs.map((name) => partial.total(name)),
    )
    for (const [index, name] of node.inputs.entries()) {
      const gradient = gradients[index]
      if (gradient && needed.has(name)) partial.add(name, gradient())
    }
  }
  const totals = parameters.map((name) => [name, partial.total(name)] as const)
  return new Map(totals.filter((entry): entry is [string, string] => entry[1] !== undefined))
}

function applyBackward(backward: Backward, dys: readonly (string | undefined)[]): InputGradients {
  const [first] = dys
  if (typeof backward === 'function') return first === undefined ? [] : backward(first)
  return dys.every((dy) => dy === undefined) ? [] : backward.ofOutputs(dys)
}

class PartialGradients {
  private readonly builder: GraphBuilder
  private readonly gradients = new Map<string, string[]>()

  constructor(builder: GraphBuilder) {
    this.builder = builder
  }

  add(name: string, gradient: string): void {
    const known = this.gradients.get(name)
    if (known) known.push(gradient)
    else this.gradients.set(name, [gradient])
  }

  total(name: string): string | undefined {
    const found = this.gradients.get(name)
    if (!found || found.length === 1) return found?.[0]
    return sumGradients(this.builder, found, this.builder.shape(name))
  }
}

/** Returns the parameters and all values that depend on them. Only these need gradients. */
function findDependents(
  { steps, types }: Pick<Forward, 'steps' | 'types'>,
  parameters: readonly string[],
): Set<string> {
  const needed = new Set(parameters)
  for (const { node } of steps) {
    if (!node.inputs.some((name) => needed.has(name))) continue
    for (const name of node.outputs) if (types.get(name) === 'float32') needed.add(name)
  }
  return needed
}
