/*
 * Winograd convolution (Lavin and Gray, 2016, arXiv:1509.09308, with Cook-Toom matrices). Input tiles and the kernel
 * are transformed, multiplied elementwise and transformed back; across channels, that is one matrix product per tile
 * element. A 2 × 2 output tile of a 5 × 5 kernel takes 36 multiplications instead of 100. Gradients use the transposed
 * transforms. Results match direct convolution to about 2e-6 of the largest element.
 * Values are laid out as [height, width, batch, channels]. The batch is split into chunks whose transformed tiles fit
 * in the CPU cache.
 */
import { product } from '#util/sum.ts'
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import { floatTensor, int, ints } from '../../graph/graph.ts'
import { concat, slice } from './spatial-first.ts'
import {
  buildMatrices,
  kronecker,
  type Matrices,
  type Matrix,
  tileMatrix,
  transposed,
} from './winograd-matrices.ts'

export interface WinogradOptions {
  builder: GraphBuilder
  /** [height, width] of input and output. */
  inputs: Shape
  outputs: Shape
  /** Padding before the first row and column. */
  before: Shape
  batch: number
  /** Kernel: [outputs, inputs, size, size]. */
  kernel: Shape
}

/** Swaps the last two of three axes. */
const SWAPPED = { perm: ints([0, 2, 1]) }
/** Height and width of an output tile. */
const TILE = 2
const CACHE_ELEMENTS = 3 * 2 ** 18
const MIN_CHANNELS = 32

/** True if the tiles cover the output exactly and the transforms save more work than they add. */
export function shouldUseWinograd({ outputs, kernel }: Pick<WinogradOptions, 'outputs' | 'kernel'>): boolean {
  const [made = 0, channels = 0, rows = 0, columns = 0] = kernel
  const fits = outputs.every((size) => size % TILE === 0 && size >= 8)
  return rows === 5 && columns === 5 && fits && Math.min(made, channels) >= MIN_CHANNELS
}

export class Winograd {
  private readonly filtering: WinogradOptions
  private readonly builder: GraphBuilder
  /** Side length of a transformed tile. */
  private readonly size: number
  private readonly tiles: Shape
  private readonly matrices: Matrices
  private readonly samples: number[]

  constructor(filtering: WinogradOptions) {
    const { builder, outputs, kernel, batch } = filtering
    const [made = 1, channels = 1, taps = 1] = kernel
    this.filtering = filtering
    this.builder = builder
    this.size = TILE + taps - 1
    this.tiles = outputs.map((extent) => extent / TILE)
    this.matrices = buildMatrices(taps, TILE)
    const elements = product(this.tiles) * this.size ** 2 * (made + channels)
    this.samples = splitEvenly(batch, Math.max(1, Math.floor(CACHE_ELEMENTS / elements)))
  }

  forward(x: string, w: string): { y: string; tiles: string[]; kernel: string } {
    const kernel = this.transformedKernel(w)
    const swapped = this.builder.add('Transpose', [kernel], SWAPPED)
    const tiles = this.splitBatch(x).map((part, index) => this.transformedInput(part, index))
    const made = tiles.map((tile, index) => this.output(this.builder.add('MatMul', [tile, swapped]), index))
    return { y: concat(this.builder, made, 2), tiles, kernel }
  }

  /** Emits the gradients of x and w from the gradient of y and the intermediate values of `forward`. */
  backward(
    dy: string,
    { tiles, kernel }: { tiles: readonly string[]; kernel: string },
  ): { x: () => string; w: () => string } {
    const { builder } = this
    const products = this.splitBatch(dy).map((part, index) => this.gradientOfProducts(part, index))
    return {
      x: () => {
        const made = products.map((each, index) =>
          this.gradientOfInput(builder.add('MatMul', [each, kernel]), index),
        )
        return concat(builder, made, 2)
      },
      w: () => {
        const sums = products.map((each, index) =>
          builder.add('MatMul', [builder.add('Transpose', [tiles[index] ?? ''], SWAPPED), each]),
        )
        return this.gradientOfKernel(builder.sum(sums))
      },
    }
  }

  /** [outputs, inputs, taps, taps] → [size², outputs, inputs] */
  private transformedKernel(w: string): string {
    const { builder, size, matrices } = this
    const [made = 1, channels = 1, taps = 1] = this.filtering.kernel
    const kernels = builder.reshape(w, [made * channels, taps ** 2])
    const attributes = { transB: int(1) }
    const transformed = builder.add('Gemm', [this.matrix(kronecker(matrices.kernel)), kernels], attributes)
    return builder.reshape(transformed, [size ** 2, made, channels])
  }

  /** [size², inputs, outputs] → [outputs, inputs, taps, taps] */
  private gradientOfKernel(gradient: string): string {
    const { builder, size, matrices } = this
    const [made = 1, channels = 1, taps = 1] = this.filtering.kernel
    const flat = builder.reshape(gradient, [size ** 2, channels * made])
    const attributes = { transA: int(1) }
    const back = builder.add('Gemm', [flat, this.matrix(kronecker(matrices.kernel))], attributes)
    return builder.add('Transpose', [builder.reshape(back, [channels, made, taps, taps])], {
      perm: ints([1, 0, 2, 3]),
    })
  }

  /** [height, width, samples, channels] → [size², tiles · samples, channels] */
  private transformedInput(x: string, index: number): string {
    const { builder, size } = this
    const [height = 1, width = 1] = this.filtering.inputs
    const [down = 1, across = 1] = this.tiles
    const { run, rows, columns } = this.inputs(index)
    const tall = builder.add('MatMul', [this.matrix(rows), builder.reshape(x, [height, width * run])])
    const both = builder.add('MatMul', [
      this.matrix(columns),
      builder.reshape(tall, [size * down, width, run]),
    ])
    const split = builder.reshape(both, [size, down, size, across * run])
    const tiles = builder.add('Transpose', [split], { perm: ints([0, 2, 1, 3]) })
    return builder.reshape(tiles, [size ** 2, down * across * this.count(index), this.channels])
  }

  private gradientOfInput(gradient: string, index: number): string {
    const { builder, size } = this
    const [height = 1, width = 1] = this.filtering.inputs
    const [down = 1, across = 1] = this.tiles
    const { run, rows, columns } = this.inputs(index)
    const split = builder.reshape(gradient, [size, size, down, across * run])
    const swapped = builder.add('Transpose', [split], { perm: ints([0, 2, 1, 3]) })
    const both = builder.reshape(swapped, [size * down, size * across, run])
    const tall = builder.add('MatMul', [this.matrix(transposed(columns)), both])
    const flat = builder.reshape(tall, [size * down, width * run])
    const x = builder.add('MatMul', [this.matrix(transposed(rows)), flat])
    return builder.reshape(x, [height, width, this.count(index), this.channels])
  }

  /** [size², tiles · samples, outputs] → [height, width, samples, outputs] */
  private output(products: string, index: number): string {
    const { builder, size } = this
    const [height = 1, width = 1] = this.filtering.outputs
    const [down = 1, across = 1] = this.tiles
    const run = this.count(index) * this.outputChannels
    const flat = builder.reshape(products, [size ** 2, down * across * run])
    const made = builder.add('MatMul', [this.matrix(transposed(kronecker(this.matrices.output))), flat])
    const split = builder.reshape(made, [TILE, TILE, down, across, run])
    const y = builder.add('Transpose', [split], { perm: ints([2, 0, 3, 1, 4]) })
    return builder.reshape(y, [height, width, this.count(index), this.outputChannels])
  }

  private gradientOfProducts(dy: string, index: number): string {
    const { builder, size } = this
    const [down = 1, across = 1] = this.tiles
    const run = this.count(index) * this.outputChannels
    const split = builder.reshape(dy, [down, TILE, across, TILE, run])
    const swapped = builder.add('Transpose', [split], { perm: ints([1, 3, 0, 2, 4]) })
    const flat = builder.reshape(swapped, [TILE ** 2, down * across * run])
    const products = builder.add('MatMul', [this.matrix(kronecker(this.matrices.output)), flat])
    return builder.reshape(products, [size ** 2, down * across * this.count(index), this.outputChannels])
  }

  private splitBatch(value: string): string[] {
    if (this.samples.length === 1) return [value]
    let start = 0
    return this.samples.map((count) => {
      const bounds = { starts: [start], ends: [start + count], axes: [2], steps: [1] }
      start += count
      return slice(this.builder, value, bounds)
    })
  }

  private inputs(index: number): { run: number; rows: Matrix; columns: Matrix } {
    const { inputs, before } = this.filtering
    const [rows = [], columns = []] = inputs.map((extent, axis) =>
      tileMatrix(this.matrices.input, {
        extent,
        before: before[axis] ?? 0,
        tiles: this.tiles[axis] ?? 1,
        step: TILE,
      }),
    )
    return { run: this.count(index) * this.channels, rows, columns }
  }

  private count(index: number): number {
    return this.samples[index] ?? 0
  }

  private get outputChannels(): number {
    return this.filtering.kernel[0] ?? 1
  }

  private get channels(): number {
    return this.filtering.kernel[1] ?? 1
  }

  private matrix(rows: Matrix): string {
    return this.builder.constant(floatTensor(rows.flat(), [rows.length, rows[0]?.length ?? 0]))
  }
}

/** Splits `total` into nearly equal parts of at most `limit`. */
function splitEvenly(total: number, limit: number): number[] {
  const count = Math.ceil(total / limit)
  return Array.from({ length: count }, (_, index) => {
    return Math.floor(((index + 1) * total) / count) - Math.floor((index * total) / count)
  })
}
