/* The Reduce operators, with constant axes. Equal maxima or minima share the gradient evenly, as in PyTorch. */
import type { GraphBuilder, Shape } from '../graph/builder.ts'
import { ModelError } from '../errors.ts'
import { describeNode, int, getInt, type Node } from '../graph/graph.ts'
import { elementCount } from '../manifest.ts'
import { readConstantInts } from './common/constant-inputs.ts'
import {
  type Emitter,
  emitReplacement,
  input,
  type Operator,
  output,
  positiveAxis,
} from './common/operator.ts'

/** `y` and `dy` keep the reduced axes with size 1, so that they broadcast over `x`. */
interface Values {
  builder: GraphBuilder
  x: string
  y: string
  dy: string
  shape: Shape
  axes: readonly number[]
  /** Number of input elements per output element. */
  count: number
}

type Gradient = (values: Values) => string

function reduction(op: string, gradient: Gradient): Operator {
  return {
    emit: (node, emitter) => {
      const { builder } = emitter
      const x = input(node, 0)
      const shape = emitter.shape(x)
      const axes = getAxes(node, emitter)
      if (axes.length === 0) return emitNoop(node, emitter)
      emitReplacement(node, emitter, {
        op,
        inputs: [x, builder.int64(axes)],
        attributes: { keepdims: int(getInt(node, 'keepdims', 1)) },
      })
      const keptShape = shape.map((size, axis) => (axes.includes(axis) ? 1 : size))
      const count = elementCount(shape) / elementCount(keptShape)
      return (dy) => [
        () => {
          const [whole, wholeDy] = [output(node), dy].map((value) => builder.reshape(value, keptShape))
          return gradient({ builder, x, y: whole ?? '', dy: wholeDy ?? '', shape, axes, count })
        },
      ]
    },
  }
}

const NOOP_IS_IDENTITY: ReadonlySet<string> = new Set([
  'ReduceSum',
  'ReduceMean',
  'ReduceMax',
  'ReduceMin',
  'ReduceProd',
])

/** Handles a reduction over no axes (noop_with_empty_axes). */
function emitNoop(node: Node, emitter: Emitter): (dy: string) => (() => string)[] {
  if (!NOOP_IS_IDENTITY.has(node.op)) {
    throw new ModelError(`${describeNode(node)}: it reduces no axis, by noop_with_empty_axes; leave it out`)
  }
  emitReplacement(node, emitter, { op: 'Identity', inputs: [input(node, 0)] })
  return (dy) => [() => dy]
}

export function getAxes(node: Node, emitter: Emitter): number[] {
  const rank = emitter.shape(input(node, 0)).length
  const given = readConstantInts(node, 1, { emitter, what: 'axes' }) ?? []
  if (given.length > 0) return given.map((axis) => positiveAxis(axis, rank))
  const nothing = getInt(node, 'noop_with_empty_axes', 0) === 1
  return nothing ? [] : Array.from({ length: rank }, (_, axis) => axis)
}

function spread({ builder, shape }: Values, value: string): string {
  return builder.add('Expand', [value, builder.int64(shape)])
}

const sum: Gradient = (values) => spread(values, values.dy)

const mean: Gradient = (values) => {
  const { builder, dy, count } = values
  return spread(values, builder.add('Mul', [dy, builder.scalar(1 / count)]))
}

const extreme: Gradient = ({ builder, x, y, dy, axes }) => {
  const chosen = builder.cast(builder.add('Equal', [x, y]), 'float32')
  const share = builder.add('Div', [dy, builder.reduceSum(chosen, axes, true)])
  return builder.add('Mul', [chosen, share])
}

/** An element's slope is the product of the other elements. If two or more elements are 0, all slopes are 0. */
const product: Gradient = ({ builder, x, dy, axes }) => {
  const one = builder.scalar(1)
  const isZero = builder.add('Equal', [x, builder.scalar(0)])
  const safe = builder.add('Where', [isZero, one, x])
  const all = builder.add('ReduceProd', [safe, builder.int64(axes)], { keepdims: int(1) })
  const zero = builder.cast(isZero, 'float32')
  const others = builder.add('Sub', [builder.reduceSum(zero, axes, true), zero])
  const alone = builder.cast(builder.add('Equal', [others, builder.scalar(0)]), 'float32')
  const slope = builder.add('Mul', [builder.add('Div', [all, safe]), alone])
  return builder.add('Mul', [dy, slope])
}

const l1: Gradient = ({ builder, x, dy }) => builder.add('Mul', [dy, builder.add('Sign', [x])])

/** x / y, or 0 if all elements are 0. */
const l2: Gradient = ({ builder, x, y, dy }) => {
  const isZero = builder.add('Equal', [y, builder.scalar(0)])
  const safe = builder.add('Where', [isZero, builder.scalar(1), y])
  return builder.add('Mul', [x, builder.add('Div', [dy, safe])])
}

const sumSquare: Gradient = ({ builder, x, dy }) => {
  return builder.add('Mul', [builder.add('Mul', [x, builder.scalar(2)]), dy])
}

const logSum: Gradient = (values) => {
  const { builder, x, dy, axes } = values
  return spread(values, builder.add('Div', [dy, builder.reduceSum(x, axes, true)]))
}

const logSumExp: Gradient = ({ builder, x, y, dy }) => {
  return builder.add('Mul', [dy, builder.add('Exp', [builder.add('Sub', [x, y])])])
}

const GRADIENTS: Record<string, Gradient> = {
  ReduceSum: sum,
  ReduceMean: mean,
  ReduceMax: extreme,
  ReduceMin: extreme,
  ReduceProd: product,
  ReduceL1: l1,
  ReduceL2: l2,
  ReduceSumSquare: sumSquare,
  ReduceLogSum: logSum,
  ReduceLogSumExp: logSumExp,
}

export const reductions: Record<string, Operator> = Object.fromEntries(
  Object.entries(GRADIENTS).map(([op, gradient]) => [op, reduction(op, gradient)]),
)
