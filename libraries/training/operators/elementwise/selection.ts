/* Where, TopK, Min and Max. If inputs of Min or Max are equal, they share the gradient, as in PyTorch. */
import type { Shape } from '../../graph/builder.ts'
import { int, getInt, type Node } from '../../graph/graph.ts'
import { broadcastShape, unbroadcast } from '../common/broadcast.ts'
import {
  emitAsIs,
  emitReplacement,
  type Emitter,
  input,
  type Operator,
  output,
  positiveAxis,
} from '../common/operator.ts'
import { zerosLike } from '../common/zeros.ts'

const where: Operator = {
  emit: (node, emitter) => {
    const y = emitAsIs(node, emitter)
    const { builder, shape } = emitter
    const condition = input(node, 0)
    const a = input(node, 1)
    const b = input(node, 2)
    const zero = builder.scalar(0)
    return (dy) => [
      undefined,
      () => unbroadcast(builder, builder.add('Where', [condition, dy, zero]), shape(y), shape(a)),
      () => unbroadcast(builder, builder.add('Where', [condition, zero, dy]), shape(y), shape(b)),
    ]
  },
}

interface Value {
  name: string
  shape: Shape
}

function extreme(op: 'Min' | 'Max'): Operator {
  const [wins, ties] = op === 'Max' ? ['Greater', 'GreaterOrEqual'] : ['Less', 'LessOrEqual']
  return {
    emit: (node, emitter) => {
      const { builder } = emitter
      const values = node.inputs.map((name) => ({ name, shape: emitter.shape(name) }))
      const pairs = pairwise(op, node, { emitter, values })
      /** Returns 1 where the first of the pair is selected, 0.5 where both are equal, and 0 otherwise. */
      const share = ({ before, value }: Pair): string => {
        const both = [wins, ties].map((comparison) =>
          builder.cast(builder.add(comparison, [before.name, value.name]), 'float32'),
        )
        return builder.add('Mul', [builder.add('Add', both), builder.scalar(0.5)])
      }
      return (dy) => {
        const gradients: (() => string)[] = []
        let rest = dy
        for (const pair of pairs.toReversed()) {
          const full = rest
          const shape = broadcastShape(pair.before.shape, pair.value.shape)
          const kept = builder.add('Mul', [full, share(pair)])
          gradients.unshift(() => {
            return unbroadcast(builder, builder.add('Sub', [full, kept]), shape, pair.value.shape)
          })
          rest = unbroadcast(builder, kept, shape, pair.before.shape)
        }
        const first = rest
        return [() => first, ...gradients]
      }
    },
  }
}

interface Pair {
  /** The minimum or maximum of all earlier inputs. */
  before: Value
  value: Value
}

/** Emits a variadic Min or Max as a chain of binary nodes. The last one produces the node's output. */
function pairwise(
  op: string,
  node: Node,
  { emitter, values: [first, ...rest] }: { emitter: Emitter; values: Value[] },
): Pair[] {
  const { builder } = emitter
  if (!first) return []
  if (rest.length === 0) emitReplacement(node, emitter, { op: 'Identity', inputs: [first.name] })
  let before = first
  return rest.map((value, index) => {
    const pair = { before, value }
    const inputs = [before.name, value.name]
    const isLast = index === rest.length - 1
    if (isLast) emitReplacement(node, emitter, { op, inputs })
    before = {
      name: isLast ? output(node) : builder.add(op, inputs),
      shape: broadcastShape(before.shape, value.shape),
    }
    return pair
  })
}

/** The backward pass uses the indices output to scatter the gradients back to their input positions. */
const topK: Operator = {
  outputs: 2,
  emit: (node, emitter) => {
    const { builder, shape } = emitter
    const [values = '', named = ''] = node.outputs
    const known = values === '' ? builder.fresh('values') : values
    const indices = named === '' ? builder.fresh(`${known}.indices`) : named
    builder.append({ ...node, outputs: [known, indices] })
    const x = shape(input(node, 0))
    const axis = int(positiveAxis(getInt(node, 'axis', -1), x.length))
    return (dy) => [() => builder.add('ScatterElements', [zerosLike(builder, x), indices, dy], { axis })]
  },
}

export const selection: Record<string, Operator> = {
  Where: where,
  Min: extreme('Min'),
  Max: extreme('Max'),
  TopK: topK,
}
