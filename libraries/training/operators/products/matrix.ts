/* MatMul and Gemm. MatMul supports NumPy's ranks and broadcasting rules. Gemm supports all its attributes. */
import type { Shape } from '../../graph/builder.ts'
import { type Attributes, float, getFloat, int, getInt } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { broadcastShape, unbroadcast } from '../common/broadcast.ts'
import { emitAsIs, type Emitter, input, type Operator, output } from '../common/operator.ts'

const matMul: Operator = {
  emit: (node, emitter) => {
    const y = emitAsIs(node, emitter)
    const { builder, shape } = emitter
    const a = input(node, 0)
    const b = input(node, 1)
    const shapes = asMatrices(shape(a), shape(b))
    /** Treats a vector as a single-row or single-column matrix, and converts its gradient back. */
    const asMatrix = (value: string, now: Shape, want: Shape): string =>
      now.length === want.length ? value : builder.reshape(value, want)
    const matrix = (): { a: string; b: string } => ({
      a: asMatrix(a, shape(a), shapes.a),
      b: asMatrix(b, shape(b), shapes.b),
    })
    return (dy) => {
      const gradient = asMatrix(dy, shape(y), shapes.y)
      return [
        () => {
          const da = builder.add('MatMul', [gradient, transposeMatrix(emitter, matrix().b, shapes.b)])
          const full = [...shapes.y.slice(0, -2), ...shapes.a.slice(-2)]
          return asMatrix(unbroadcast(builder, da, full, shapes.a), shapes.a, shape(a))
        },
        () => {
          const db = emitRightGradient(emitter, { a: matrix().a, dy: gradient }, shapes)
          return asMatrix(db, shapes.b, shape(b))
        },
      ]
    }
  },
}

interface MatrixShapes {
  a: Shape
  b: Shape
  y: Shape
}

function asMatrices(a: Shape, b: Shape): MatrixShapes {
  const left = a.length === 1 ? [1, ...a] : a
  const right = b.length === 1 ? [...b, 1] : b
  const batch = broadcastShape(left.slice(0, -2), right.slice(0, -2))
  return { a: left, b: right, y: [...batch, ...left.slice(-2, -1), ...right.slice(-1)] }
}

function emitRightGradient(
  emitter: Emitter,
  values: { a: string; dy: string },
  shapes: MatrixShapes,
): string {
  const { builder } = emitter
  if (shapes.b.length === 2) {
    // Use one product over all rows, instead of summing one product per batch entry.
    const rows = (shape: Shape): Shape => [elementCount(shape.slice(0, -1)), shape.at(-1) ?? 1]
    const flat = (value: string, shape: Shape): string =>
      shape.length === 2 ? value : builder.reshape(value, rows(shape))
    return builder.add('Gemm', [flat(values.a, shapes.a), flat(values.dy, shapes.y)], { transA: int(1) })
  }
  const db = builder.add('MatMul', [transposeMatrix(emitter, values.a, shapes.a), values.dy])
  const full = [...shapes.y.slice(0, -2), ...shapes.b.slice(-2)]
  return unbroadcast(builder, db, full, shapes.b)
}

function transposeMatrix({ builder }: Emitter, value: string, shape: Shape): string {
  const axes = shape.map((_, axis) => axis)
  const perm = [...axes.slice(0, -2), ...axes.slice(-2).reverse()]
  return builder.add('Transpose', [value], { perm: { kind: 'ints', value: perm } })
}

const gemm: Operator = {
  emit: (node, emitter) => {
    emitAsIs(node, emitter)
    const { builder, shape } = emitter
    const a = input(node, 0)
    const b = input(node, 1)
    const c = input(node, 2)
    const alpha = getFloat(node, 'alpha', 1)
    const beta = getFloat(node, 'beta', 1)
    const transA = getInt(node, 'transA', 0)
    const transB = getInt(node, 'transB', 0)
    const product = (left: string, right: string, tA: number, tB: number): string => {
      const attributes: Attributes = { transA: int(tA), transB: int(tB), alpha: float(alpha) }
      return builder.add('Gemm', [left, right], attributes)
    }
    return (dy) => [
      () => (transA ? product(b, dy, transB, 1) : product(dy, b, 0, 1 - transB)),
      () => (transB ? product(dy, a, 1, transA) : product(a, dy, 1 - transA, 0)),
      c === ''
        ? undefined
        : () => {
            const scaled = beta === 1 ? dy : builder.add('Mul', [dy, builder.scalar(beta)])
            return unbroadcast(builder, scaled, shape(output(node)), shape(c))
          },
    ]
  },
}

export const matrix: Record<string, Operator> = { MatMul: matMul, Gemm: gemm }
