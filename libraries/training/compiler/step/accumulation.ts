/* Accumulates the gradients and the loss in a Loop. Each iteration processes one part of a batch. */
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import type { ValueInfo } from '../../graph/graph.ts'

export interface NamedShape {
  name: string
  shape: Shape
}

export interface Accumulated {
  /** Graph inputs: the running sums. */
  sums: NamedShape[]
  /** Graph outputs: the running sums including this part. */
  outputs: ValueInfo[]
}

/** Adds this part's contribution to the running sums: one per parameter, then one for the loss. */
export function addToSums(
  builder: GraphBuilder,
  trainable: readonly NamedShape[],
  summands: readonly string[],
): Accumulated {
  const sums = [...trainable, { name: 'loss', shape: [] }].map(({ name, shape }) => ({
    name: builder.input(`${name}.sum`, shape),
    shape,
  }))
  const outputs = sums.map(({ name, shape }, index) => ({
    name: builder.add('Add', [name, summands[index] ?? '']),
    type: 'float32' as const,
    shape: [...shape],
  }))
  return { sums, outputs }
}
