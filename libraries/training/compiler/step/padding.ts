/*
 * Keeps padding out of the operators that combine the rows of a batch, as the risk set of a Cox loss does. Along every
 * batch axis that such an operator combines, padding is replaced by a value without effect. A full batch keeps its bits.
 */
import { getInt, int, type Node } from '../../graph/graph.ts'
import { toDataType } from '../../onnx/proto/tensor-proto.ts'
import {
  type Backward,
  type Emitter,
  input,
  type Operator,
  positiveAxis,
} from '../../operators/common/operator.ts'
import { getAxes } from '../../operators/reduction.ts'

/** Maps each value of the user's graph to the axes that have one position per row. */
export type BatchAxes = ReadonlyMap<string, readonly number[]>

/** Finite, because padding's own loss is multiplied by 0. */
const HUGE = 1e30

interface Combination {
  /** The axes of the first input that the operator combines. They may be negative. */
  readonly axes: (node: Node, emitter: Emitter) => number[]
  readonly neutral: number
}

const sum: Combination = { axes: getAxes, neutral: 0 }
const softmax: Combination = { axes: (node) => [getInt(node, 'axis', -1)], neutral: -HUGE }

const COMBINATIONS: Readonly<Record<string, Combination>> = {
  ReduceSum: sum,
  ReduceMean: sum,
  ReduceL1: sum,
  ReduceL2: sum,
  ReduceSumSquare: sum,
  ReduceLogSum: sum,
  ReduceLogSumExp: { axes: getAxes, neutral: -HUGE },
  ReduceMax: { axes: getAxes, neutral: -HUGE },
  ReduceMin: { axes: getAxes, neutral: HUGE },
  Softmax: softmax,
  LogSoftmax: softmax,
  SoftmaxCrossEntropyLoss: { axes: () => [1], neutral: -HUGE },
  MatMul: { axes: () => [-1], neutral: 0 },
  Gemm: { axes: (node) => [1 - getInt(node, 'transA', 0)], neutral: 0 },
}

export function emitWithoutPadding(
  operator: Operator,
  node: Node,
  emitter: Emitter,
  batchAxes: BatchAxes | undefined,
): Backward {
  const x = input(node, 0)
  const combination = COMBINATIONS[node.op]
  const candidates = batchAxes?.get(x)
  if (!combination || !candidates) return operator.emit(node, emitter)
  const { builder } = emitter
  const shape = emitter.shape(x)
  const type = emitter.type(x)
  const axes = combination
    .axes(node, emitter)
    .map((axis) => positiveAxis(axis, shape.length))
    .filter((axis) => candidates.includes(axis))
  // Integers cannot hold HUGE. Padding copies a row, so it rarely changes their extremes.
  if (axes.length === 0 || (type !== 'float32' && combination.neutral !== 0))
    return operator.emit(node, emitter)
  const mask = (value: string, neutral: number): string =>
    axes.reduce((masked, axis) => maskAxis(masked, { node, axis, neutral }, emitter), value)
  const masked = mask(x, combination.neutral)
  builder.setShape(masked, shape)
  const backward = operator.emit(
    { ...node, inputs: node.inputs.with(0, masked) },
    { ...emitter, type: (name) => (name === masked ? type : emitter.type(name)) },
  )
  if (typeof backward !== 'function') throw new Error(`unreachable: ${node.op} has one output`)
  return (dy) => {
    const [first, ...others] = backward(dy)
    return [first && (() => mask(first(), 0)), ...others]
  }
}

function maskAxis(
  value: string,
  { node, axis, neutral }: { node: Node; axis: number; neutral: number },
  { builder, batchSize, rowMask, shape, type }: Emitter,
): string {
  const x = input(node, 0)
  const typed = (number: string): string => builder.add('Cast', [number], { to: int(toDataType(type(x))) })
  const along = shape(x).map((size, at) => (at === axis ? size : 1))
  const isSample = builder.add('Greater', [builder.reshape(rowMask(), along), builder.scalar(0)])
  const masked = builder.add('Where', [isSample, value, typed(builder.scalar(neutral))])
  if (node.op !== 'ReduceMean') return masked
  // The operator divides by the batch size instead of the number of samples.
  const factor = builder.add('Div', [builder.scalar(batchSize), builder.sumAll(rowMask())])
  return builder.add('Mul', [masked, typed(factor)])
}
