/* Reads inputs that act as attributes, such as axes or sizes. Their values must be known at compile time. */
import { ModelError } from '../../errors.ts'
import { describeNode, type Node } from '../../graph/graph.ts'
import { type Emitter, input } from './operator.ts'

/** Returns the input's values, or undefined if it is omitted. Throws if it is not constant. */
export function readConstantInts(
  node: Node,
  index: number,
  { emitter, what }: { emitter: Emitter; what: string },
): number[] | undefined {
  const name = input(node, index)
  if (name === '') return undefined
  const value = emitter.constant(name)
  if (value) return Array.from(value.data, Number)
  throw new ModelError(`${describeNode(node)}: its ${what} are computed from data; expected a constant`)
}
