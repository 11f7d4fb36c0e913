/*
 * Feeds the label inputs of a model that computes its own loss. Nodes send one row of raw labels per sample; the
 * compiled graph splits, scales and casts it.
 */
import { ModelError } from '../../errors.ts'
import type { GraphBuilder, Shape } from '../../graph/builder.ts'
import { type Node, quote, type ValueInfo } from '../../graph/graph.ts'
import { BINARY_LABEL, elementCount, type Label } from '../../manifest.ts'
import { findBatchAxes } from '../../onnx/batch-axis.ts'
import { appendInput, getIntegerRange } from '../frontend/inputs.ts'
import type { PreparedModel } from '../frontend/prepare.ts'
import { emitIgnored, emitScaled } from './label-values.ts'
import type { Supervision } from './supervision.ts'

export interface LabelInputs {
  readonly label: Label
  /** The raw float32 values of the first label input, and where they are ignored. */
  readonly first?: { readonly values: string; readonly ignored: string | undefined }
}

interface Context {
  builder: GraphBuilder
  supervision: Supervision
  label: Label
}

/** The descriptor of a model without labels. No graph has this input. */
export function describeNoLabel(builder: GraphBuilder, batchSize: number): Label {
  return { name: builder.fresh('label'), shape: [batchSize, 0], type: 'float32' }
}

/** @param classes the number of classes of the first label input, if known */
export function emitLabelInputs(
  builder: GraphBuilder,
  { inputs: all, supervision = {}, nodes }: PreparedModel,
  { batchSize, classes }: { batchSize: number; classes: number | undefined },
): LabelInputs {
  const inputs = (supervision.ownLoss?.labels ?? []).flatMap((label) =>
    all.filter(({ name }) => name === label),
  )
  assertLabelsFit(inputs, all, supervision)
  if (inputs.length === 0) return { label: describeNoLabel(builder, batchSize) }
  const described = describeLabels(builder, inputs, { nodes, classes })
  const label: Label = {
    name: builder.input(
      supervision.ownLoss?.needsBinaryLabels ? BINARY_LABEL : 'label',
      described.shape,
      described.type,
    ),
    ...described,
    ...(supervision.ignored && { ignores: true }),
  }
  let offset = 0
  const [first] = inputs.map((input) => {
    const start = offset
    offset += countValues(builder.shape(input.name))
    const bounds = [start, offset, 1].map((value) => builder.int64([value]))
    const part = inputs.length === 1 ? label.name : builder.add('Slice', [label.name, ...bounds])
    return feedInput({ builder, supervision, label }, input, part)
  })
  return { label, ...(first && { first }) }
}

function assertLabelsFit(
  inputs: readonly ValueInfo[],
  all: readonly ValueInfo[],
  supervision: Supervision,
): void {
  const axes = findBatchAxes(all)
  const transposed = inputs.find((input) => axes[all.indexOf(input)] !== 0)
  if (transposed)
    throw new ModelError(`label input ${quote(transposed.name)}: export it with the batch first`)
  const floats = inputs.filter(({ type }) => type === 'float32').length
  if (supervision.scale && floats !== 1)
    throw new ModelError(`outputs[0].scale needs exactly one float32 label input; the model has ${floats}`)
}

function describeLabels(
  builder: GraphBuilder,
  inputs: readonly ValueInfo[],
  { nodes, classes }: { nodes: readonly Node[]; classes: number | undefined },
): Omit<Label, 'name'> {
  const shapes = inputs.map(({ name }) => builder.shape(name))
  const [first = []] = shapes
  let total = 0
  const integers = inputs.flatMap((input, index) => {
    const place = { first: total, count: countValues(shapes[index] ?? []) }
    total += place.count
    if (index === 0 && classes !== undefined) return [{ ...place, minimum: 0, maximum: classes - 1 }]
    return input.type === 'float32' ? [] : [{ ...place, ...getIntegerRange(input, nodes, builder) }]
  })
  const ranges = integers.length > 0 ? { integers } : {}
  if (inputs.length > 1) return { shape: [first[0] ?? 1, total], type: 'float32', ...ranges }
  if (classes !== undefined) return { shape: [...first], type: 'int32', classes }
  return { shape: [...first], type: integers.length > 0 ? 'int32' : 'float32', ...ranges }
}

function feedInput(
  { builder, supervision, label }: Context,
  input: ValueInfo,
  part: string,
): NonNullable<LabelInputs['first']> {
  const { scale, ignored: ignoring } = supervision
  const values = builder.cast(part, 'float32')
  const ignored = ignoring && emitIgnored(builder, part, label.type)
  const scaled = input.type === 'float32' ? emitScaled(builder, values, scale) : values
  const numbers =
    ignored === undefined
      ? scaled
      : builder.add('Where', [ignored, builder.scalar(ignoring?.value ?? -1), scaled])
  appendInput(builder, input, { numbers, order: input.shape.map((_, axis) => axis) })
  return { values, ignored }
}

const countValues = (shape: Shape): number => elementCount(shape.slice(1))
