/*
 * Finds the class axis of a classifier's output. Uses the Softmax axis if there is one. Otherwise tracks the feature
 * axis of the last convolution or matrix product. Defaults to axis 1, like ONNX's SoftmaxCrossEntropyLoss.
 */
import type { Shape } from '../../graph/builder.ts'
import type { Discovered } from './discover.ts'
import { type FinalActivation, LAYOUT_OPS } from '../../onnx/final-activation.ts'
import { describeNode, getInts, type Node } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { positiveAxis } from '../../operators/common/operator.ts'
import type { PreparedModel } from './prepare.ts'

/** The feature axis of each operator's output. Negative axes count from the end. */
const FEATURE_AXES: Readonly<Record<string, number>> = {
  Conv: 1,
  ConvTranspose: 1,
  Gemm: 1,
  MatMul: -1,
  LSTM: -1,
  GRU: -1,
  RNN: -1,
  LayerNormalization: -1,
}

/** Operators that preserve the position of every axis. */
const AXIS_PRESERVING: ReadonlySet<string> = new Set(
  (
    'Add Sub Mul Div Sum Mean Max Min Where Log Exp Concat Slice Pad Clip Relu LeakyRelu PRelu Elu Selu Celu Gelu Tanh Sigmoid HardSigmoid ' +
    'HardSwish Softplus Softsign Mish Swish Neg Dropout Resize BatchNormalization InstanceNormalization GroupNormalization ' +
    'MaxPool AveragePool GlobalMaxPool GlobalAveragePool'
  ).split(' '),
)

/** 'joined' means that the classes were merged with another axis and cannot be separated. */
type Axis = number | 'joined'

/** Returns the class axis, or a message that explains why the classes have no axis of their own. */
export function findClassAxis(
  prepared: PreparedModel,
  { shapes }: Discovered,
  ending?: FinalActivation,
): number | { problem: string } {
  const shape = shapes.get(prepared.output) ?? []
  const axes = new Map<string, Axis>()
  for (const node of prepared.nodes) {
    const [output = ''] = node.outputs
    const axis = node === ending?.node ? ending.axis : propagateAxis(node, axes, shapes)
    const rank = shapes.get(output)?.length ?? 0
    if (axis !== undefined) axes.set(output, axis === 'joined' ? axis : positiveAxis(axis, rank))
  }
  const found = axes.get(prepared.output)
  if (typeof found === 'number' && found > 0) return found
  if (!ending && found !== 'joined') return 1
  const producer = ending?.node ?? prepared.nodes.findLast(({ outputs }) => outputs[0] === prepared.output)
  const wrong = found === 0 ? 'its axis is the first, the batch,' : 'the classes are joined with other axes'
  return {
    problem:
      `${producer ? describeNode(producer) : 'the output'}: ${wrong} in the output [${['batch', ...shape.slice(1)].join(', ')}]; ` +
      'loss SoftmaxCrossEntropy needs the classes on an axis of their own',
  }
}

function propagateAxis(
  node: Node,
  axes: ReadonlyMap<string, Axis>,
  shapes: ReadonlyMap<string, Shape>,
): Axis | undefined {
  if (node.op in FEATURE_AXES) return FEATURE_AXES[node.op]
  const shape = shapes.get(node.outputs[0] ?? '') ?? []
  const source = node.inputs.find(
    (name) => axes.has(name) && (LAYOUT_OPS.has(node.op) || hasRank(name, shape, shapes)),
  )
  const axis = axes.get(source ?? '')
  if (axis === undefined || axis === 'joined') return axis
  if (AXIS_PRESERVING.has(node.op)) return axis
  if (!LAYOUT_OPS.has(node.op)) return undefined
  if (node.op === 'Transpose') return transposeAxis(node, axis)
  return reshapeAxis(shapes.get(source ?? '') ?? [], shape, axis)
}

function hasRank(name: string, { length }: Shape, shapes: ReadonlyMap<string, Shape>): boolean {
  return shapes.get(name)?.length === length
}

function transposeAxis(node: Node, axis: number): number | undefined {
  const order = getInts(node, 'perm')
  // Without `perm`, Transpose reverses the axes.
  return order ? order.indexOf(axis) : -1 - axis
}

/** Maps an axis across a reshape from `from` to `to`. Returns undefined if the axis was split. */
function reshapeAxis(from: Shape, to: Shape, axis: number): Axis | undefined {
  const size = from[axis] ?? 1
  const start = elementCount(from.slice(0, axis))
  const starts = to.map((_, at) => elementCount(to.slice(0, at)))
  const found = to.findIndex((other, at) => other === size && starts[at] === start)
  if (found >= 0) return found
  const covers = to.some(
    (other, at) => (starts[at] ?? 1) <= start && (starts[at] ?? 1) * other >= start * size,
  )
  return covers ? 'joined' : undefined
}
