/*
 * Finds each input's batch axis. It is usually the first axis, but recurrent layers may use the second. An axis is the
 * batch axis if its name contains "batch" or if some input's first axis has the same name.
 */
import type { ValueInfo } from '../graph/graph.ts'

/** Returns the batch axis of each input, in input order. */
export function findBatchAxes(inputs: readonly ValueInfo[]): number[] {
  const leadingNames = new Set(inputs.map(({ shape }) => shape[0]).filter(isName))
  return inputs.map(({ shape }) => {
    const named = shape.findIndex((size) => isName(size) && /batch/i.test(size))
    if (named >= 0) return named
    return Math.max(
      0,
      shape.findIndex((size) => isName(size) && leadingNames.has(size)),
    )
  })
}

function isName(size: number | string | undefined): size is string {
  return typeof size === 'string' && size !== ''
}

/** Returns the inputs with the given batch size. All other dimensions must be static. */
export function withBatchSize(
  inputs: readonly ValueInfo[],
  batchSize: number,
): (ValueInfo & { shape: number[] })[] {
  const axes = findBatchAxes(inputs)
  return inputs.map((input, index) => {
    return {
      ...input,
      shape: input.shape.map((size, axis) => (axis === axes[index] ? batchSize : Number(size))),
    }
  })
}

/** Returns the axis permutation that moves the batch axis first. */
export function batchFirst(rank: number, batchAxis: number): number[] {
  const axes = Array.from({ length: rank }, (_, axis) => axis)
  return [batchAxis, ...axes.filter((axis) => axis !== batchAxis)]
}
