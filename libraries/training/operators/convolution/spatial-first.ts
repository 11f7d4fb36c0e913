/*
 * The spatial-first layout is [height, width, batch, channels]. It makes window slices contiguous and a spatial
 * transform one matrix product. passes/transposes.ts removes transposes between spatial-first operators.
 */
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import { int, ints, type Node } from '../../graph/graph.ts'
import { type Emitter, emitReplacement } from '../common/operator.ts'

/** [batch, channels, height, width] ↔ [height, width, batch, channels]: the same permutation both ways. */
export const SPATIAL_FIRST = { perm: ints([2, 3, 0, 1]) }

export function toSpatialFirst(builder: GraphBuilder, value: string): string {
  return builder.add('Transpose', [value], SPATIAL_FIRST)
}

export function toBatchFirst(builder: GraphBuilder, value: string): string {
  return builder.add('Transpose', [value], SPATIAL_FIRST)
}

/** Emits the node's output by transposing a spatial-first value back to batch-first. */
export function emitBatchFirst(node: Node, emitter: Emitter, value: string): void {
  emitReplacement(node, emitter, { op: 'Transpose', inputs: [value], attributes: SPATIAL_FIRST })
}

export interface SliceBounds {
  starts: Shape
  ends: Shape
  axes: Shape
  steps: Shape
}

export function slice(
  builder: GraphBuilder,
  value: string,
  { starts, ends, axes, steps }: SliceBounds,
): string {
  return builder.add('Slice', [value, ...[starts, ends, axes, steps].map((each) => builder.int64(each))])
}

export function concat(builder: GraphBuilder, values: readonly string[], axis: number): string {
  const [only] = values
  return values.length === 1 && only !== undefined ? only : builder.add('Concat', values, { axis: int(axis) })
}
