/*
 * Clips per-example gradients and sums them. A dense layer's gradient for one example is the outer product of two
 * vectors, and its norm is the product of theirs (Goodfellow, 2015). Such a gradient is never formed: one matrix product
 * gives the sum over all examples.
 */
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import { getFloat, getInt, int } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import type { Shapes } from '../../onnx/shape-inference.ts'

const FLOAT32 = 1
const FLOAT64 = 11
/** A gradient beyond this many clipping norms counts as zero, because float32 cannot hold its factor precisely. */
const MAX_EXCESS = 1e30

/** A value of shape [1, size] for one example, or [rows, size] for all. */
export interface Vector {
  readonly name: string
  readonly size: number
}

/** A gradient as its flat values, or as the two vectors whose outer product it is. */
export type Factors = readonly [Vector] | readonly [Vector, Vector]

export function factorGradient(
  builder: GraphBuilder,
  gradient: string,
  shape: Shape,
  shapes: Shapes,
): Factors {
  const node = builder.producer(gradient)
  const [left = '', right = '', ...bias] = node?.inputs ?? []
  const isOuterProduct =
    node?.op === 'Gemm' &&
    [bias.length, getInt(node, 'transA', 0), getInt(node, 'transB', 0), getFloat(node, 'alpha', 1)].join() ===
      '0,1,0,1' &&
    shapes.get(left)?.shape[0] === 1
  const [rows = 0, columns = 0] = shape
  const size = elementCount(shape)
  if (!isOuterProduct) return [{ name: builder.reshape(gradient, [1, size]), size }]
  return [
    { name: left, size: rows },
    { name: right, size: columns },
  ]
}

/**
 * Returns each parameter's sum, as a matrix.
 * @param counts bool [rows, 1]: false for the rows that are padding
 */
export function emitClippedSums(
  builder: GraphBuilder,
  gradients: readonly Factors[],
  counts: string,
  clippingNorm: number,
): string[] {
  const share = builder.add('Div', [builder.scalar(clippingNorm), emitNorms(builder, gradients)])
  // NaN or infinity would survive the noise and reveal the example. Both fail this comparison.
  const isFinite = builder.add('Greater', [share, builder.scalar(1 / MAX_EXCESS)])
  const isUsed = builder.add('And', [isFinite, counts])
  const select = (value: string): string => builder.add('Where', [isUsed, value, builder.scalar(0)])
  const factor = select(builder.add('Min', [share, builder.scalar(1)]))
  return gradients.map(([first, second]) => {
    const left = second ? builder.add('Mul', [select(first.name), factor]) : factor
    return builder.add('Gemm', [left, select((second ?? first).name)], { transA: int(1) })
  })
}

/** In float64: a float32 sum of millions of squares can fall well short, and the guarantee rests on this norm. */
function emitNorms(builder: GraphBuilder, gradients: readonly Factors[]): string {
  const sumSquares = ({ name }: Vector): string =>
    builder.add('ReduceSumSquare', [builder.add('Cast', [name], { to: int(FLOAT64) }), builder.int64([1])])
  const squares = gradients.map(([first, second]) =>
    second ? builder.add('Mul', [sumSquares(first), sumSquares(second)]) : sumSquares(first),
  )
  return builder.add('Cast', [builder.add('Sqrt', [builder.sum(squares)])], { to: int(FLOAT32) })
}
