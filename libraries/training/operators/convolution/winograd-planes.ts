/*
 * Winograd convolution for 3 × 3 kernels over many channels: a 4 × 4 output tile takes 36 multiplications instead of
 * 144. Each axis of a plane is transformed by one matrix product that also pads, tiles and transposes it, so data stays
 * batch-first and is never copied. Results match direct convolution to about 1e-5 of the largest element.
 */
import type { GraphBuilder } from '../../graph/builder.ts'
import { floatTensor, int, type Node } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { swapForMatMul } from '../common/fused-transpose.ts'
import { type Backward, emitReplacement, input } from '../common/operator.ts'
import { at, type Convolution } from '../common/window.ts'
import { buildMatrices, kronecker, type Matrix, tileMatrix } from './winograd-matrices.ts'

const TAPS = 3
/** With fewer 4 × 4 tiles in a batch, transforming and packing the kernels dominates, so 2 × 2 tiles are faster. */
const MIN_LARGE_TILES = 32
/** The transforms cost more than they save with fewer channels or on larger planes. */
const MIN_CHANNELS = 64
const EXTENTS = { min: 7, max: 32 }

export function shouldTransformPlanes({ emitter, x, w, y }: Convolution): boolean {
  const fits = [...x.slice(2), ...y.slice(2)].every((size) => size >= EXTENTS.min && size <= EXTENTS.max)
  const isWide = Math.min(at(w, 0), at(w, 1)) >= MIN_CHANNELS
  return emitter.hasLargeImages === true && fits && isWide && w.slice(2).every((size) => size === TAPS)
}

export function emitPlaneWinograd(node: Node, convolution: Convolution): Backward {
  const { emitter, window, w: kernel } = convolution
  const { builder } = emitter
  const x = input(node, 0)
  const w = input(node, 1)
  const bias = input(node, 2)
  const step = chooseTile(convolution.y)
  const tiles = countTiles(convolution.y, step)
  const transforms = buildMatrices(TAPS, step)
  const filter = new KernelTransform(builder, kernel, transforms.kernel)
  const describe = (shape: readonly number[], matrix: Matrix, before: readonly number[]): PlaneTransform => {
    const matrices = tiles.map((count, axis) =>
      tileMatrix(matrix, { extent: at(shape, axis + 2), before: at(before, axis), tiles: count, step }),
    )
    return new PlaneTransform(builder, shape, matrices, matrix.length)
  }
  const data = describe(convolution.x, transforms.input, window.before)
  const result = describe(convolution.y, transforms.output, [0, 0])
  const multiply = (a: string, b: string): string => builder.add('MatMul', [a, b])
  builder.recordFusion('WinogradConvolution')

  const tiled = data.toTiles(x)
  const y = result.toPlanes(multiply(tiled, swapForMatMul(builder, filter.toTiles(w, tiled))))
  const last =
    bias === ''
      ? { op: 'Reshape', inputs: [y, builder.int64(convolution.y)] }
      : { op: 'Add', inputs: [y, builder.reshape(bias, [-1, 1, 1])] }
  emitReplacement(node, emitter, { ...last, attributes: {} })
  // The backward pass transforms x and w again, because the results are up to four times their size. Every transform
  // has its own constants, so no pass merges the two.
  return (dy) => {
    // ONNX Runtime evaluates a node's later inputs first. Emitting this one earlier delays it until dy is known.
    const dataTiles = data.toTiles(x)
    const gradient = result.toTiles(dy)
    return [
      () => data.toPlanes(multiply(gradient, filter.toTiles(w, gradient))),
      () => filter.toKernel(multiply(swapForMatMul(builder, gradient), dataTiles)),
      bias === '' ? undefined : () => builder.reduceSum(dy, [0, 2, 3], false),
    ]
  }
}

function countTiles(y: readonly number[], tile: number): number[] {
  return y.slice(2).map((extent) => Math.ceil(extent / tile))
}

function chooseTile(y: readonly number[]): number {
  return at(y, 0) * elementCount(countTiles(y, 4)) >= MIN_LARGE_TILES ? 4 : 2
}

/** A linear map from [batch, channels, height, width] to [size², tiles · batch, channels], and its transpose. */
class PlaneTransform {
  private readonly builder: GraphBuilder
  private readonly shape: readonly number[]
  /** Side length of a transformed tile. */
  private readonly size: number
  /** [size · tiles along the axis, extent] */
  private readonly rows: Matrix
  private readonly columns: Matrix

  constructor(
    builder: GraphBuilder,
    shape: readonly number[],
    [rows = [], columns = []]: readonly Matrix[],
    size: number,
  ) {
    this.size = size
    this.builder = builder
    this.shape = shape
    this.rows = rows
    this.columns = columns
  }

  toTiles(planes: string): string {
    const { builder, shape, size } = this
    const lines = builder.reshape(planes, [-1, at(shape, 3)])
    const across = builder.add('Gemm', [toConstant(builder, this.columns), lines], { transB: int(1) })
    const strips = swapForMatMul(builder, builder.reshape(across, [size, -1, at(shape, 2)]))
    const both = builder.add('MatMul', [toConstant(builder, this.rows), strips])
    return builder.reshape(both, [size ** 2, -1, at(shape, 1)])
  }

  toPlanes(tiles: string): string {
    const { builder, shape, size } = this
    const strips = swapForMatMul(builder, builder.reshape(tiles, [size, this.rows.length, -1]))
    const down = builder.add('MatMul', [strips, toConstant(builder, this.rows)])
    const lines = builder.reshape(down, [this.columns.length, -1])
    const both = builder.add('Gemm', [lines, toConstant(builder, this.columns)], { transA: int(1) })
    return builder.reshape(both, shape)
  }
}

/** A linear map from [outputs, inputs, TAPS, TAPS] to [size², outputs, inputs], and its transpose. */
class KernelTransform {
  private readonly builder: GraphBuilder
  private readonly shape: readonly number[]
  /** [size², TAPS²]. As in a transformed tile, the row index is column-major. */
  private readonly matrix: Matrix

  constructor(builder: GraphBuilder, shape: readonly number[], alongAxis: Matrix) {
    const size = alongAxis.length
    this.builder = builder
    this.shape = shape
    this.matrix = kronecker(alongAxis).map(
      (_, index, all) => all[(index % size) * size + Math.floor(index / size)] ?? [],
    )
  }

  /**
   * The result depends on `after` through a zero, or ONNX Runtime would transform the kernels of all layers first and
   * hold them all.
   */
  toTiles(w: string, after: string): string {
    const { builder, shape } = this
    const first = builder.add('Slice', [after, builder.int64([0, 0, 0]), builder.int64([1, 1, 1])])
    const zero = builder.add('Mul', [builder.reshape(first, []), builder.scalar(0)])
    const matrix = builder.add('Add', [toConstant(builder, this.matrix), zero])
    const kernels = builder.reshape(w, [-1, TAPS ** 2])
    const transformed = builder.add('Gemm', [matrix, kernels], { transB: int(1) })
    return builder.reshape(transformed, [this.matrix.length, ...shape.slice(0, 2)])
  }

  toKernel(tiles: string): string {
    const { builder, shape, matrix } = this
    const flat = builder.reshape(tiles, [matrix.length, elementCount(shape.slice(0, 2))])
    return builder.reshape(
      builder.add('Gemm', [flat, toConstant(builder, matrix)], { transA: int(1) }),
      shape,
    )
  }
}

function toConstant(builder: GraphBuilder, rows: Matrix): string {
  return builder.constant(floatTensor(rows.flat(), [rows.length, rows[0]?.length ?? 0]))
}
