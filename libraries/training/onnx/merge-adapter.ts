/* Merges a trained adapter into its weight. The published model keeps the original graph and serving cost. */
import { type AdaptedWeight, elementCount } from '../manifest.ts'

/** Sums in float64 and rounds once. */
export function mergeAdapter(
  { shape, transposed, scale }: AdaptedWeight,
  { weight, down, up }: Record<'weight' | 'down' | 'up', Float32Array>,
): Float32Array {
  const outputs = shape[transposed ? 1 : 0] ?? 1
  const inputs = elementCount(shape) / outputs
  const rank = up.length / outputs
  const [outputStride, inputStride] = transposed ? [1, outputs] : [inputs, 1]
  const merged = new Float32Array(weight.length)
  for (let output = 0; output < outputs; output++) {
    const change = multiplyRow(up.subarray(output * rank, (output + 1) * rank), down)
    for (let input = 0; input < inputs; input++) {
      const at = output * outputStride + input * inputStride
      merged[at] = (weight[at] ?? 0) + scale * (change[input] ?? 0)
    }
  }
  return merged
}

function multiplyRow(row: Float32Array, matrix: Float32Array): Float64Array {
  const sums = new Float64Array(matrix.length / row.length)
  for (const [index, factor] of row.entries()) {
    const first = index * sums.length
    for (let at = 0; at < sums.length; at++) sums[at] = (sums[at] ?? 0) + factor * (matrix[first + at] ?? 0)
  }
  return sums
}
