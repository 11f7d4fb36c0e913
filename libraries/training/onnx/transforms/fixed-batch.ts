/*
 * Adapts a model that was exported with a fixed batch size. In Reshape targets, the batch size becomes 0, which means
 * "copy the input dimension". Recurrent initial states are resized to one row per sample.
 */
import type { Shape } from '../../graph/builder.ts'
import { ModelError } from '../../errors.ts'
import {
  describeNode,
  floatTensor,
  int64Tensor,
  getInt,
  type Node,
  RECURRENT,
  type TensorValue,
} from '../../graph/graph.ts'
import type { Model } from '../read.ts'

/** Shapes and constants observed by running the model at its exported batch size. */
interface Observed {
  shapes: ReadonlyMap<string, Shape>
  constants: ReadonlyMap<string, TensorValue>
}

/** @param batches the exported batch size and the new one */
export function withoutFixedBatch(
  model: Model,
  { shapes, constants: observed }: Observed,
  batches: { from: number; to: number },
): Model {
  const constants = collectConstants(model)
  const states = resizeInitialStates(model, observed, batches)
  const initializers = new Map([...model.initializers, ...states])
  const remaining = model.nodes.filter(({ outputs }) => !outputs.some((name) => states.has(name)))
  const nodes = remaining.map((node, index) => {
    const [data = '', target = ''] = node.inputs
    const sizes = Array.from(constants.get(target)?.data ?? [], Number)
    const axis = findFixedBatchAxis(node, sizes, { data: shapes.get(data), batch: batches.from })
    if (axis === undefined) return node
    const name = `${target}.batch.${index}`
    initializers.set(name, int64Tensor(sizes.with(axis, 0)))
    return { ...node, inputs: [data, name] }
  })
  return { ...model, initializers, nodes }
}

/** Finds the batch axis in a Reshape target: axis 0, or axis 1 after a time axis. */
function findFixedBatchAxis(
  node: Node,
  sizes: readonly number[],
  { data, batch }: { data: Shape | undefined; batch: number },
): number | undefined {
  if (node.op !== 'Reshape' || getInt(node, 'allowzero', 0) !== 0) return undefined
  const isBatch = (axis: number): boolean => sizes[axis] === batch && data?.[axis] === batch
  if (isBatch(0)) return 0
  return isBatch(1) && sizes[0] === data?.[0] ? 1 : undefined
}

/** Resizes constant initial states of recurrent layers to the new batch size. Throws unless all rows are equal. */
function resizeInitialStates(
  { nodes }: Model,
  constants: Observed['constants'],
  { from, to }: { from: number; to: number },
): Map<string, TensorValue> {
  const states = new Map<string, TensorValue>()
  for (const node of nodes.filter(({ op }) => RECURRENT.has(op))) {
    for (const name of node.inputs.slice(5, 7)) {
      const value = constants.get(name)
      if (value?.shape[1] !== from) continue
      const resized = withRows(value, to)
      if (!resized) {
        throw new ModelError(
          `${describeNode(node)}: the constant initial state differs between the ${from} samples of the batch; make the state an input`,
        )
      }
      states.set(name, resized)
    }
  }
  return states
}

/** Resizes a [directions, rows, hidden] tensor to `rows` rows. Returns undefined if its rows differ. */
function withRows({ shape, data }: TensorValue, rows: number): TensorValue | undefined {
  const [directions = 0, before = 0, hidden = 0] = shape
  const first = Array.from({ length: directions }, (_, direction) => {
    const start = direction * before * hidden
    return Array.from(data.subarray(start, start + hidden), Number)
  })
  const repeated = (count: number): number[] =>
    first.flatMap((row) => Array<number[]>(count).fill(row).flat())
  const isSame = repeated(before).every((number, at) => number === Number(data[at]))
  return isSame ? floatTensor(repeated(rows), [directions, rows, hidden]) : undefined
}

/** Collects the initializers and the tensor values of Constant nodes. */
export function collectConstants(model: Pick<Model, 'nodes' | 'initializers'>): Map<string, TensorValue> {
  const constants = new Map(model.initializers)
  for (const { op, outputs, attributes } of model.nodes) {
    const value = attributes['value']
    if (op === 'Constant' && value?.kind === 'tensor') constants.set(outputs[0] ?? '', value.value)
  }
  return constants
}
