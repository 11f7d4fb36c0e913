/* Helpers for gradients that start as zeros and accumulate contributions to single elements. */
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import { int } from '../../graph/graph.ts'

/** Emits zeros as a ConstantOfShape node, so that the file stores no constant of that size. */
export function zerosLike(builder: GraphBuilder, shape: Shape): string {
  return builder.add('ConstantOfShape', [builder.int64(shape)])
}

/**
 * Scatter-adds `rows` [before, count, after] into zeros, in order, at int64 `indices` [count] or [before, count]. Uses
 * ScatterElements because ONNX Runtime's ScatterND has a data race that loses updates.
 */
export function scatterRows(
  builder: GraphBuilder,
  rows: { name: string; shape: readonly [number, number, number] },
  indices: { name: string; perBatch: boolean },
  size: number,
): string {
  const [before, count, after] = rows.shape
  const column = builder.reshape(indices.name, [indices.perBatch ? before : 1, count, 1])
  const spread = builder.add('Expand', [column, builder.int64([before, count, after])])
  const zeros = zerosLike(builder, [before, size, after])
  return builder.add('ScatterElements', [zeros, spread, rows.name], {
    axis: int(1),
    reduction: { kind: 'string', value: 'add' },
  })
}
