/*
 * Attention without a KV cache: softmax(softcap(q · kᵀ · scale) + mask) · v. It is decomposed because the operator is
 * newer than the compiled graph's opset. Query heads that share a key head are stacked into one matrix product.
 */
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import { ModelError } from '../../errors.ts'
import {
  describeNode,
  getFloat,
  floatTensor,
  int,
  getInt,
  ints,
  MAX_FLOAT32,
  type Node,
} from '../../graph/graph.ts'
import { isSameShape, unbroadcast } from '../common/broadcast.ts'
import { type Emitter, emitReplacement, input, type Operator, output } from '../common/operator.ts'

const CACHE = ['past_key', 'past_value', 'nonpad_kv_seqlen']
const FLOAT32 = 1
const LOWEST_FLOAT32 = -MAX_FLOAT32

const attentionOperator: Operator = {
  validate: (node) => {
    const cached = CACHE.find((_, index) => input(node, 4 + index) !== '')
    if (cached !== undefined) return `it has the input ${cached}; only attention without a cache is supported`
    const cap = getFloat(node, 'softcap', 0)
    if (cap < 0) return `its softcap is ${cap}; supported are 0 (disabled) and positive numbers`
    const precision = getInt(node, 'softmax_precision', FLOAT32)
    return precision === FLOAT32 ? undefined : `softmax_precision is ${precision}; supported is 1, float32`
  },
  emit: (node, emitter) => {
    const { builder, shape } = emitter
    const multiply = (a: string, b: string) => builder.add('Mul', [a, b])
    const matMul = (a: string, b: string) => builder.add('MatMul', [a, b])
    const transposed = (value: string) => builder.add('Transpose', [value], { perm: ints([0, 1, 3, 2]) })
    const { queries, keys, values, result, scores, grouped } = describeHeads(node, emitter)
    const scale = builder.scalar(getFloat(node, 'scale', 1 / Math.sqrt(queries.shape.at(-1) ?? 1)))
    const q = grouped(multiply(queries.split(input(node, 0)), scale))
    const k = keys.split(input(node, 1))
    const v = values.split(input(node, 2))
    const capped = softcap(builder, matMul(q, transposed(k)), getFloat(node, 'softcap', 0))
    const mask = emitMask(node, emitter, scores)
    const unmasked = builder.reshape(capped.value, scores)
    const weights = builder.add('Softmax', [mask ? builder.add('Add', [unmasked, mask.bias]) : unmasked])
    const attended = (rows: string): string => (mask?.attended ? multiply(rows, mask.attended) : rows)
    const made = attended(builder.reshape(matMul(grouped(weights), v), result.shape))
    emitReplacement(node, emitter, {
      op: 'Reshape',
      inputs: [result.transpose(made), builder.int64(shape(output(node)))],
    })
    return (dy) => {
      const d = grouped(attended(result.split(dy)))
      const dWeights = builder.reshape(matMul(d, transposed(v)), scores)
      const sum = builder.reduceSum(multiply(dWeights, weights), [scores.length - 1], true)
      const dScores = multiply(weights, builder.add('Sub', [dWeights, sum]))
      const dProduct = capped.gradient(grouped(dScores))
      return [
        () => queries.merge(multiply(matMul(dProduct, k), scale)),
        () => keys.merge(matMul(transposed(dProduct), q)),
        () => values.merge(matMul(transposed(grouped(weights)), d)),
        () => unbroadcast(builder, dScores, scores, shape(input(node, 3))),
      ]
    }
  },
}

/** Layout conversions for an input or output whose heads may be packed as [batch, rows, heads · size]. */
interface Heads {
  /** [batch, heads, rows, size] */
  shape: Shape
  split: (value: string) => string
  /** Transposes from the layout of `shape` to the node's own element order. */
  transpose: (value: string) => string
  merge: (value: string) => string
}

function splitHeads(builder: GraphBuilder, given: Shape, heads: number): Heads {
  if (given.length === 4) {
    const same = (value: string): string => value
    return { shape: given, split: same, transpose: same, merge: (value) => builder.reshape(value, given) }
  }
  const [batch = 1, rows = 1, hidden = 1] = given
  const size = hidden / heads
  const shape = [batch, heads, rows, size]
  const swapped = (value: string): string => builder.add('Transpose', [value], { perm: ints([0, 2, 1, 3]) })
  return {
    shape,
    split: (value) => swapped(builder.reshape(value, [batch, rows, heads, size])),
    transpose: swapped,
    merge: (value) => builder.reshape(swapped(builder.reshape(value, shape)), given),
  }
}

interface AllHeads {
  queries: Heads
  keys: Heads
  values: Heads
  result: Heads
  /** [batch, query heads, queries, keys] */
  scores: Shape
  /** Reshapes [batch, query heads, queries, …] to [batch, key heads, group size · queries, …]. */
  grouped: (value: string) => string
}

function describeHeads(node: Node, { builder, shape }: Emitter): AllHeads {
  const split = (value: string, attribute: string): Heads =>
    splitHeads(builder, shape(value), getInt(node, attribute, 1))
  const queries = split(input(node, 0), 'q_num_heads')
  const keys = split(input(node, 1), 'kv_num_heads')
  const [batch = 1, heads = 1, rows = 1] = queries.shape
  const [, shared = 1, columns = 1] = keys.shape
  return {
    queries,
    keys,
    values: split(input(node, 2), 'kv_num_heads'),
    result: split(output(node), 'q_num_heads'),
    scores: [batch, heads, rows, columns],
    grouped: (value) =>
      heads === shared ? value : builder.reshape(value, [batch, shared, (heads / shared) * rows, -1]),
  }
}

/** cap · tanh(value / cap). A cap of 0 disables it. */
function softcap(
  builder: GraphBuilder,
  value: string,
  cap: number,
): { value: string; gradient: (dy: string) => string } {
  if (cap === 0) return { value, gradient: (dy) => dy }
  const t = builder.add('Tanh', [builder.add('Mul', [value, builder.scalar(1 / cap)])])
  return {
    value: builder.add('Mul', [t, builder.scalar(cap)]),
    gradient: (dy) => {
      const slope = builder.add('Sub', [builder.scalar(1), builder.add('Mul', [t, t])])
      return builder.add('Mul', [dy, slope])
    },
  }
}

interface Mask {
  /** Added to the scores. It is finite, so that a fully masked row does not produce NaN. */
  bias: string
  /** Per row: 0 if the mask has only -∞ or the lowest float32, otherwise 1. Absent if the node has no mask. */
  attended?: string
}

function emitMask(node: Node, emitter: Emitter, scores: Shape): Mask | undefined {
  const { builder } = emitter
  const given = maskInput(node, emitter, scores)
  const causal = getInt(node, 'is_causal', 0) === 0 ? undefined : causalMask(builder, scores)
  const both = given !== undefined && causal !== undefined ? builder.add('Add', [given, causal]) : given
  const forbidding = both ?? causal
  if (forbidding === undefined) return undefined
  const bias = builder.add('Max', [forbidding, builder.scalar(LOWEST_FLOAT32)])
  if (given === undefined) return { bias }
  const highest = builder.add('ReduceMax', [forbidding, builder.int64([-1])], { keepdims: int(1) })
  const any = builder.add('Greater', [highest, builder.scalar(LOWEST_FLOAT32)])
  return { bias, attended: builder.cast(any, 'float32') }
}

/** Returns an additive mask. In a boolean mask, true means "may attend". Serving needs one row per query. */
function maskInput(node: Node, { builder, shape, type }: Emitter, scores: Shape): string | undefined {
  const mask = input(node, 3)
  if (mask === '') return undefined
  const expected = scores.slice(-2)
  if (!isSameShape(shape(mask).slice(-2), expected)) {
    throw new ModelError(
      `${describeNode(node)}: its mask has shape [${shape(mask).join(', ')}]; supported are masks that end in ` +
        `[${expected.join(', ')}], the numbers of queries and keys`,
    )
  }
  if (type(mask) === 'float32') return mask
  return builder.add('Where', [mask, builder.scalar(0), builder.scalar(-Infinity)])
}

/** A query attends to the keys up to its own position. */
function causalMask(builder: GraphBuilder, scores: Shape): string {
  const [rows = 1, columns = 1] = scores.slice(-2)
  const data = Array.from({ length: rows * columns }, (_, index) =>
    index % columns <= Math.floor(index / columns) ? 0 : -Infinity,
  )
  return builder.constant(floatTensor(data, [rows, columns]))
}

export const attention: Record<string, Operator> = { Attention: attentionOperator }
