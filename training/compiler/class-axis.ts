/*
 * Which axis of a classifier's output holds the classes. Softmax says it. Without a Softmax it is the axis of the last
 * convolution's channels or of the last product's columns, wherever later nodes moved it. Where neither tells, it is
 * axis 1, as in ONNX's SoftmaxCrossEntropyLoss.
 */
import type { Shape } from './builder.ts'
import type { Discovered } from './discover.ts'
import { type Ending, MOVES } from '../model/ending.ts'
import { describeNode, intsOf, type Node } from '../model/graph.ts'
import { elementCount } from '../manifest.ts'
import { positiveAxis } from '../operators/operator.ts'
import type { Prepared } from './prepare.ts'

/** The axis of the features that these operators make; negative ones count from the end. */
const FEATURES: Readonly<Record<string, number>> = {
  Conv: 1,
  ConvTranspose: 1,
  Gemm: 1,
  MatMul: -1,
  LSTM: -1,
  GRU: -1,
  RNN: -1,
  LayerNormalization: -1,
}

/** Operators that leave every axis where it is. */
const KEEPS: ReadonlySet<string> = new Set(
  (
    'Add Sub Mul Div Sum Mean Max Min Where Log Exp Concat Slice Pad Clip Relu LeakyRelu PRelu Elu Selu Celu Gelu Tanh Sigmoid HardSigmoid ' +
    'HardSwish Softplus Softsign Mish Swish Neg Dropout Resize BatchNormalization InstanceNormalization GroupNormalization ' +
    'MaxPool AveragePool GlobalMaxPool GlobalAveragePool'
  ).split(' '),
)

/** 'joined': the classes share an axis with something else, and cannot be told apart. */
type Axis = number | 'joined'

/** The axis, or why the classes have none of their own. */
export function classAxisOf(
  prepared: Prepared,
  { shapes }: Discovered,
  ending?: Ending,
): number | { problem: string } {
  const shape = shapes.get(prepared.output) ?? []
  const axes = new Map<string, Axis>()
  for (const node of prepared.nodes) {
    const [output = ''] = node.outputs
    const axis = node === ending?.node ? ending.axis : axisOf(node, axes, shapes)
    const rank = shapes.get(output)?.length ?? 0
    if (axis !== undefined) axes.set(output, axis === 'joined' ? axis : positiveAxis(axis, rank))
  }
  const found = axes.get(prepared.output)
  if (typeof found === 'number' && found > 0) return found
  if (!ending && found !== 'joined') return 1
  const maker = ending?.node ?? prepared.nodes.findLast(({ outputs }) => outputs[0] === prepared.output)
  const wrong = found === 0 ? 'its axis is the first, the batch,' : 'the classes are joined with other axes'
  return {
    problem:
      `${maker ? describeNode(maker) : 'the output'}: ${wrong} in the output [${['batch', ...shape.slice(1)].join(', ')}]; ` +
      'loss SoftmaxCrossEntropy needs the classes on an axis of their own',
  }
}

function axisOf(
  node: Node,
  axes: ReadonlyMap<string, Axis>,
  shapes: ReadonlyMap<string, Shape>,
): Axis | undefined {
  if (node.op in FEATURES) return FEATURES[node.op]
  const shape = shapes.get(node.outputs[0] ?? '') ?? []
  const source = node.inputs.find(
    (name) => axes.has(name) && (MOVES.has(node.op) || isOfRank(name, shape, shapes)),
  )
  const axis = axes.get(source ?? '')
  if (axis === undefined || axis === 'joined') return axis
  if (KEEPS.has(node.op)) return axis
  if (!MOVES.has(node.op)) return undefined
  if (node.op === 'Transpose') return movedAxis(node, axis)
  return sameAxis(shapes.get(source ?? '') ?? [], shape, axis)
}

function isOfRank(name: string, { length }: Shape, shapes: ReadonlyMap<string, Shape>): boolean {
  return shapes.get(name)?.length === length
}

function movedAxis(node: Node, axis: number): number | undefined {
  const order = intsOf(node, 'perm')
  // Without an order the axes are reversed.
  return order ? order.indexOf(axis) : -1 - axis
}

/** The axis of `to` that holds the same elements in the same places; undefined if the one of `from` was split. */
function sameAxis(from: Shape, to: Shape, axis: number): Axis | undefined {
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
