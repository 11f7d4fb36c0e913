/*
 * BatchNormalization from the mean and variance of each plane (one channel of one sample), combined as by Chan, Golub
 * and LeVeque (1979). A plane's statistics need no other row, so shards exchange values only once in each direction.
 * The backward pass reads only the centered planes, not the input.
 */
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import { float, int } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { swapForMatMul } from '../common/fused-transpose.ts'
import type { Emitter, InputGradients } from '../common/operator.ts'
import { zerosLike } from '../common/zeros.ts'

/** From this plane size, one matrix product per plane is faster than writing the products and summing them. */
const MIN_PRODUCT_SIZE = 512

/** All values have the axes [rows, channels, positions], with size 1 where they broadcast. */
export class PlaneStatistics {
  /** Of the whole batch, without padding rows. */
  readonly mean: string
  readonly variance: string
  private readonly emitter: Emitter
  private readonly shape: readonly [number, number, number]
  /** Each plane minus its own mean. */
  private readonly centered: string
  /** Each plane's mean minus the batch's mean. */
  private readonly offsets: string
  /** The number of rows in the whole batch that are not padding. */
  private readonly rows: string

  constructor(emitter: Emitter, x: string) {
    const { builder } = emitter
    const [rows = 1, channels = 1, ...plane] = emitter.shape(x)
    this.emitter = emitter
    this.shape = [rows, channels, elementCount(plane)]
    const size = builder.scalar(elementCount(plane))
    const planes = builder.reshape(x, this.shape)
    const means = builder.add('Div', [builder.reduceSum(planes, [2], true), size])
    this.centered = builder.add('Sub', [planes, means])
    const variances = builder.add('Div', [this.dot(this.centered, this.centered), size])
    const [allMeans, allVariances] = this.split(this.gather(this.join(means, variances)))
    const mask = this.gather(this.mask())
    this.rows = builder.sumAll(mask)
    const average = (value: string): string =>
      builder.add('Div', [builder.reduceSum(builder.add('Mul', [value, mask]), [0], true), this.rows])
    this.mean = average(allMeans)
    const spread = builder.add('Sub', [allMeans, this.mean])
    this.variance = average(builder.add('Add', [allVariances, builder.add('Mul', [spread, spread])]))
    this.offsets = builder.add('Sub', [means, this.mean])
  }

  /** (x - mean) · factor + bias */
  normalize(factor: string, bias: string): string {
    const { builder } = this.emitter
    const offset = builder.add('Add', [builder.add('Mul', [this.offsets, factor]), bias])
    return affinePerPlane(builder, this.centered, this.shape, [this.expand(factor), offset])
  }

  /** `inverse` is 1 / σ and `factor` is scale / σ. The gradients of scale and bias cover only this shard's rows. */
  backward(gradient: string, { inverse, factor }: { inverse: string; factor: string }): InputGradients {
    const { builder } = this.emitter
    const [, channels, size] = this.shape
    const mul = (a: string, b: string): string => builder.add('Mul', [a, b])
    const dy = builder.reshape(gradient, this.shape)
    const sums = builder.reduceSum(dy, [2], true)
    const along = builder.add('Add', [this.dot(this.centered, dy), mul(this.offsets, sums)])
    // Σ dy and Σ dy · x̂
    const own = builder.reduceSum(this.join(sums, mul(along, inverse)), [0], true)
    const [ownSum, ownWeighted] = this.split(own)
    return [
      () => {
        // scale / σ · (dy - mask · (Σ dy + x̂ · Σ dy · x̂) / n)
        const [sum, weighted] = this.split(builder.reduceSum(this.gather(own), [0], true))
        const part = builder.add('Div', [this.mask(), mul(this.rows, builder.scalar(size))])
        const slope = mul(mul(weighted, inverse), part)
        const offset = builder.add('Add', [mul(sum, part), mul(this.offsets, slope)])
        const share = affinePerPlane(builder, this.centered, this.shape, [slope, offset])
        return mul(builder.add('Sub', [dy, share]), factor)
      },
      () => builder.reshape(ownWeighted, [channels]),
      () => builder.reshape(ownSum, [channels]),
    ]
  }

  /** Σ a · b over each plane. */
  private dot(a: string, b: string): string {
    const { builder } = this.emitter
    const [rows, channels, size] = this.shape
    if (size < MIN_PRODUCT_SIZE) return builder.reduceSum(builder.add('Mul', [a, b]), [2], true)
    const toRows = (value: string): string => builder.reshape(value, [rows * channels, 1, size])
    // A Reshape would give the same columns, but only the fused Transpose selects ONNX Runtime's dot product kernel.
    const columns = swapForMatMul(builder, toRows(b))
    return builder.reshape(builder.add('MatMul', [toRows(a), columns]), [rows, channels, 1])
  }

  private mask(): string {
    return this.emitter.builder.reshape(this.emitter.rowMask(), [this.shape[0], 1, 1])
  }

  private gather(value: string): string {
    return this.emitter.gather?.(value) ?? value
  }

  private expand(value: string): string {
    const { builder } = this.emitter
    return builder.add('Expand', [value, builder.int64([this.shape[0], this.shape[1], 1])])
  }

  private join(first: string, second: string): string {
    return this.emitter.builder.add('Concat', [first, second], { axis: int(1) })
  }

  private split(value: string): [string, string] {
    const attributes = { axis: int(1), num_outputs: int(2) }
    const [first = '', second = ''] = this.emitter.builder.addMultiOutput('Split', [value], 2, attributes)
    return [first, second]
  }
}

/** Emits value · slope + offset per sample and channel, using BatchNormalization to do it in a single pass. */
export function affinePerPlane(
  builder: GraphBuilder,
  value: string,
  shape: Shape,
  [slope, offset]: readonly [string, string],
): string {
  if (shape.length === 2) return builder.add('Add', [builder.add('Mul', [value, slope]), offset])
  const planes = elementCount(shape.slice(0, 2))
  const zeros = zerosLike(builder, [planes])
  const numbers = [slope, offset].map((each) => builder.reshape(each, [planes]))
  const inputs = [builder.reshape(value, [1, planes, elementCount(shape.slice(2))]), ...numbers, zeros, zeros]
  // Variance 0 and epsilon 1 make the divisor 1.
  return builder.reshape(builder.add('BatchNormalization', inputs, { epsilon: float(1) }), shape)
}
