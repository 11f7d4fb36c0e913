/* Gather and Scatter operators. An element that is gathered several times receives the sum of the gradients. */
import type { Shape } from '../../graph/builder.ts'
import { int, int64Tensor, getInt, type Node, getString } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { emitAsIs, type Emitter, input, type Operator, output, positiveAxis } from '../common/operator.ts'
import { scatterRows, zerosLike } from '../common/zeros.ts'

const gather: Operator = {
  emit: (node, emitter) => {
    emitAsIs(node, emitter)
    const { builder, shape } = emitter
    const x = shape(input(node, 0))
    const axis = positiveAxis(getInt(node, 'axis', 0), x.length)
    const count = elementCount(shape(input(node, 1)))
    const before = elementCount(x.slice(0, axis))
    const after = elementCount(x.slice(axis + 1))
    return (dy) => [
      () => {
        const rows = {
          name: builder.reshape(dy, [before, count, after]),
          shape: [before, count, after] as const,
        }
        const indices = { name: int64Indices(node, emitter), perBatch: false }
        return builder.reshape(scatterRows(builder, rows, indices, x[axis] ?? 1), x)
      },
    ]
  },
}

function int64Indices(node: Node, { builder, type }: Emitter): string {
  const indices = input(node, 1)
  return type(indices) === 'int64' ? indices : builder.cast(indices, 'int64')
}

const gatherElements: Operator = {
  emit: (node, emitter) => {
    emitAsIs(node, emitter)
    const { builder, shape } = emitter
    const x = shape(input(node, 0))
    const axis = int(positiveAxis(getInt(node, 'axis', 0), x.length))
    return (dy) => [
      () => {
        const inputs = [zerosLike(builder, x), input(node, 1), dy]
        return builder.add('ScatterElements', inputs, { axis, reduction: { kind: 'string', value: 'add' } })
      },
    ]
  },
}

const gatherND: Operator = {
  emit: (node, emitter) => {
    emitAsIs(node, emitter)
    const { builder, shape } = emitter
    const x = shape(input(node, 0))
    const indices = shape(input(node, 1))
    const batchDims = getInt(node, 'batch_dims', 0)
    const picked = indices.at(-1) ?? 1
    const before = elementCount(x.slice(0, batchDims))
    const after = elementCount(x.slice(batchDims + picked))
    const count = elementCount(indices.slice(batchDims, -1))
    const sizes = x.slice(batchDims, batchDims + picked)
    return (dy) => [
      () => {
        const rows = {
          name: builder.reshape(dy, [before, count, after]),
          shape: [before, count, after] as const,
        }
        const linear = { name: linearIndices(emitter, input(node, 1), sizes), perBatch: true }
        return builder.reshape(scatterRows(builder, rows, linear, elementCount(sizes)), x)
      },
    ]
  },
}

/** Converts index tuples in the last axis to row-major offsets. Indices may be negative. */
function linearIndices({ builder }: Emitter, indices: string, sizes: Shape): string {
  const known = builder.constant(int64Tensor(sizes))
  const isNegative = builder.add('Less', [indices, builder.constant(int64Tensor([0], []))])
  const positive = builder.add('Where', [isNegative, builder.add('Add', [indices, known]), indices])
  const strides = sizes.map((_, axis) => elementCount(sizes.slice(axis + 1)))
  const parts = builder.add('Mul', [positive, builder.constant(int64Tensor(strides))])
  return builder.reduceSum(parts, [-1], false)
}

/** Replaces elements of the first input with those of the third. Each position may be written at most once. */
function scatter(op: 'ScatterElements' | 'ScatterND', picking: 'GatherElements' | 'GatherND'): Operator {
  return {
    validate: (node) => {
      const reduction = getString(node, 'reduction', 'none')
      return reduction === 'none' ? undefined : `its reduction is ${reduction}; only none is supported`
    },
    emit: (node, emitter) => {
      emitAsIs(node, emitter)
      const { builder, shape } = emitter
      const indices = input(node, 1)
      const updates = input(node, 2)
      const axis = positiveAxis(getInt(node, 'axis', 0), shape(output(node)).length)
      const attributes = op === 'ScatterElements' ? { axis: int(axis) } : {}
      return (dy) => [
        () => builder.add(op, [dy, indices, zerosLike(builder, shape(updates))], attributes),
        undefined,
        () => builder.add(picking, [dy, indices], attributes),
      ]
    },
  }
}

export const gathers: Record<string, Operator> = {
  Gather: gather,
  GatherElements: gatherElements,
  GatherND: gatherND,
  ScatterElements: scatter('ScatterElements', 'GatherElements'),
  ScatterND: scatter('ScatterND', 'GatherND'),
}
