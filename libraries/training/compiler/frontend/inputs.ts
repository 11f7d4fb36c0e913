/*
 * Maps samples to the model's inputs. A sample is always one float32 row: several inputs are concatenated in graph
 * order, and the compiled graph casts integers and booleans back from floats.
 */
import { parseDescription } from '../../data/data-description.ts'
import { findBatchAxes, batchFirst } from '../../onnx/batch-axis.ts'
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import {
  int,
  ints,
  NARROW_RANGES,
  type Node,
  quote,
  type TensorValue,
  type ValueInfo,
} from '../../graph/graph.ts'
import { FLATTENED_INPUT } from '../../flattened-name.ts'
import { elementCount, type TrainingManifest } from '../../manifest.ts'
import type { Model } from '../../onnx/read.ts'
import { findUnusedInputs } from '../../onnx/transforms/unused-inputs.ts'
import { toDataType } from '../../onnx/proto/tensor-proto.ts'

type InputDescription = TrainingManifest['input']
type IntegerRange = NonNullable<InputDescription['integers']>[number]

/** float32 represents every integer up to this value exactly. */
const MAX_EXACT_INTEGER = 2 ** 24

/** Returns one message per invalid input. Each input needs one batch axis, and all its other sizes must be fixed. */
export function inputProblems(model: Model): string[] {
  const stray = new Set(findUnusedInputs(model))
  return [
    ...[...stray].slice(0, 10).map((name) => {
      return `input ${quote(name)} is used by no operator, and has no batch; "tributary model pack" leaves it out`
    }),
    ...validateInputs(model.inputs.filter(({ name }) => !stray.has(name))),
  ]
}

function validateInputs(inputs: readonly ValueInfo[]): string[] {
  const [first] = inputs
  if (!first) return ['the model has no input; expected one or more, batch first']
  const axes = findBatchAxes(inputs)
  const getBatchSize = ({ shape }: ValueInfo, index: number): Size => shape[axes[index] ?? 0]
  const batch = getBatchSize(first, 0)
  const others = inputs.flatMap((input, index) => {
    const own = getBatchSize(input, index)
    const isMismatch = typeof own !== typeof batch || (typeof own === 'number' && own !== batch)
    return isMismatch && input.shape.length > 0 && first.shape.length > 0 ? [{ name: input.name, own }] : []
  })
  return [
    ...inputs.slice(0, 10).flatMap((input, index) => validateInput(input, axes[index] ?? 0)),
    ...others.slice(0, 10).map(({ name, own }) => {
      return `inputs ${quote(first.name)} and ${quote(name)} have first dimensions of ${formatSize(batch)} and ${formatSize(own)}; both must be the batch`
    }),
  ]
}

function validateInput({ name, type, shape }: ValueInfo, batchAxis: number): string[] {
  const problems =
    type === 'float64' ? [`input ${quote(name)} is ${type}; supported are float32, integers and bool`] : []
  if (shape.length === 0) {
    problems.push(
      `input ${quote(name)} is a single number for the whole batch; export it as a constant, or with the batch as its first ` +
        'dimension',
    )
  }
  for (const [axis, size] of shape.entries()) {
    if (typeof size === 'number' ? size >= 1 : axis === batchAxis) continue
    const what = `input ${quote(name)}: dimension ${axis} is ${formatSize(size)}`
    problems.push(
      typeof size === 'number'
        ? `${what}; expected 1 or more, or a name for a size that varies`
        : `${what}, and only the batch may vary; fix it, for example with "tributary model pack model.onnx --out packed.onnx ` +
            `--size ${formatSizeFlag(name, axis, size)}"`,
    )
  }
  return problems
}

/** Formats the `--size` argument of `pack`. Uses the dimension's name if that name needs no shell quoting. */
function formatSizeFlag(input: string, axis: number, size: string): string {
  return `${/^[\w.-]+$/.test(size) ? size : `${input}:${axis}`}=128`
}

type Size = number | string | undefined

function formatSize(size: Size): string {
  if (size === '') return 'dynamic'
  return typeof size === 'string' ? quote(size) : String(size)
}

/** Adds one graph input for the samples, and derives the model's inputs from it under their original names. */
export function emitInputs(
  builder: GraphBuilder,
  inputs: readonly ValueInfo[],
  nodes: readonly Node[],
  { dataDescription, constants }: Pick<Model, 'dataDescription'> & Pick<Forward, 'constants'>,
): InputDescription {
  const [only] = inputs
  const axes = findBatchAxes(inputs)
  if (inputs.length === 1 && only?.type === 'float32' && axes[0] === 0) {
    const shape = [...builder.shape(only.name)]
    builder.declareInput({ name: only.name, type: 'float32', shape })
    return { name: only.name, shape, type: 'float32' }
  }
  const orders = inputs.map((input, index) => batchFirst(input.shape.length, axes[index] ?? 0))
  const shapes = inputs.map(({ name }, index) => permute(builder.shape(name), orders[index]))
  const shape = samplesShape(shapes)
  const name = builder.input(only?.name === FLATTENED_INPUT ? only.name : 'samples', shape)
  const integers: IntegerRange[] = []
  let first = 0
  for (const [index, input] of inputs.entries()) {
    const count = elementCount(shapes[index]?.slice(1) ?? [])
    const numbers = inputs.length === 1 ? name : sliceColumns(builder, name, [first, first + count])
    appendInput(builder, input, { numbers, order: orders[index] ?? [] })
    if (input.type !== 'float32') integers.push({ first, count, ...getIntegerRange(input, nodes, builder) })
    integers.push(...listColumnRanges(input, first, { nodes, constants, builder }, axes[index]))
    first += count
  }
  const parts = inputs.map((input, index) => ({ name: input.name, shape: shapes[index]?.slice(1) ?? [] }))
  const isNamed = parseDescription(dataDescription)?.inputs !== undefined
  return { name, shape, type: 'float32', ...(integers.length > 0 && { integers }), ...(isNamed && { parts }) }
}

/** A single input keeps its shape. Several inputs become [batch, total elements]. */
function samplesShape(shapes: readonly Shape[]): number[] {
  const [first = []] = shapes
  if (shapes.length === 1) return [...first]
  const total = shapes.reduce((sum, shape) => sum + elementCount(shape.slice(1)), 0)
  return [first[0] ?? 1, total]
}

function sliceColumns(builder: GraphBuilder, samples: string, [start, end]: [number, number]): string {
  return builder.add('Slice', [samples, ...[start, end, 1].map((value) => builder.int64([value]))])
}

function permute(shape: Shape, order: readonly number[] = []): number[] {
  return order.map((axis) => shape[axis] ?? 1)
}

/** Rebuilds a model input from its slice of the sample row. `order` gives the order of its axes in a sample. */
export function appendInput(
  builder: GraphBuilder,
  { name, type }: ValueInfo,
  { numbers, order }: { numbers: string; order: readonly number[] },
): void {
  const rows = builder.reshape(numbers, permute(builder.shape(name), order))
  const perm = order.map((_, axis) => order.indexOf(axis))
  const shaped = order[0] === 0 ? rows : builder.add('Transpose', [rows], { perm: ints(perm) })
  builder.append({
    op: 'Cast',
    name,
    inputs: [shaped],
    outputs: [name],
    attributes: { to: int(toDataType(type)) },
  })
}

interface Forward {
  readonly constants: ReadonlyMap<string, TensorValue>
  readonly nodes: readonly Node[]
  readonly builder: GraphBuilder
}

/** Each column of an input may index a table of its own, which PyTorch exports as a Gather of that column. */
function listColumnRanges(
  input: ValueInfo,
  first: number,
  forward: Forward,
  batchAxis?: number,
): IntegerRange[] {
  const { nodes, constants, builder } = forward
  const [, width = 0, ...others] = builder.shape(input.name)
  if (input.type === 'float32' || others.length > 0 || batchAxis !== 0) return []
  const copies = nodes.filter((node) => node.inputs[0] === input.name && isWholeSlice(node, forward))
  const sources = new Set([input.name, ...copies.map(({ outputs }) => outputs[0])])
  const picks = nodes.filter(({ op, inputs }) => op === 'Gather' && sources.has(inputs[0]))
  return picks.flatMap(({ inputs, outputs: [name = ''], attributes: { axis } }) => {
    const column = constants.get(inputs[1] ?? '')?.data
    if (axis?.kind !== 'int' || Math.abs(axis.value) !== 1 || column?.length !== 1) return []
    const range = getIntegerRange({ name, type: 'int64', shape: [] }, nodes, builder)
    const at = first + ((Number(column[0]) + width) % width)
    return range.maximum < MAX_EXACT_INTEGER ? { first: at, count: 1, ...range } : []
  })
}

/** PyTorch exports the colon of x[:, 0] as such a Slice. */
function isWholeSlice({ op, inputs, outputs }: Node, { constants, builder }: Forward): boolean {
  if (op !== 'Slice' || String(builder.shape(inputs[0] ?? '')) !== String(builder.shape(outputs[0] ?? '')))
    return false
  return !inputs[4] || String(constants.get(inputs[4])?.data) === '1'
}

/** Returns the valid integer range of an input. Gather indices must be within the bounds of their tables. */
export function getIntegerRange(
  { name, type }: ValueInfo,
  nodes: readonly Node[],
  builder: GraphBuilder,
): Pick<IntegerRange, 'minimum' | 'maximum'> {
  const narrow = NARROW_RANGES[type]
  if (narrow) return { minimum: narrow[0], maximum: narrow[1] }
  const tables = nodes.filter(({ op, inputs }) => op === 'Gather' && inputs[1] === name)
  const sizes = tables.map((node) => {
    const table = builder.shape(node.inputs[0] ?? '')
    const axis = node.attributes['axis']
    return table.at(axis?.kind === 'int' ? axis.value : 0) ?? MAX_EXACT_INTEGER
  })
  const size = Math.min(MAX_EXACT_INTEGER, ...sizes)
  return { minimum: -size, maximum: sizes.length > 0 ? size - 1 : size }
}
