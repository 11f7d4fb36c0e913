/* Gradients under broadcasting: a value repeated along an axis receives the sum of the gradients along that axis. */
import type { GraphBuilder, Shape } from '../../graph/builder.ts'

/** Sums a gradient of shape `from` down to shape `to`, which is the value's shape before broadcasting. */
export function unbroadcast(builder: GraphBuilder, gradient: string, from: Shape, to: Shape): string {
  if (isSameShape(from, to)) return gradient
  const missing = from.length - to.length
  const axes = from
    .map((_, axis) => axis)
    .filter((axis) => axis < missing || to[axis - missing] !== from[axis])
  // If the sum covers only leading axes that `to` lacks, as for a bias, the result already has the right shape.
  if (axes.length > 0 && axes.length === missing) return builder.reduceSum(gradient, axes, false)
  const summed = axes.length > 0 ? builder.reduceSum(gradient, axes, true) : gradient
  return missing > 0 ? builder.reshape(summed, to) : summed
}

export function broadcastShape(a: Shape, b: Shape): Shape {
  const rank = Math.max(a.length, b.length)
  return Array.from({ length: rank }, (_, axis) => {
    const x = a[axis - (rank - a.length)] ?? 1
    const y = b[axis - (rank - b.length)] ?? 1
    return x === 1 ? y : x
  })
}

export function isSameShape(a: Shape, b: Shape): boolean {
  return a.length === b.length && a.every((size, axis) => size === b[axis])
}
