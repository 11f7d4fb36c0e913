/* Shared by the LSTM, GRU and RNN cells, for one direction. Matrices are [time · batch, …] in time order. */
import type { GraphBuilder } from '../../graph/builder.ts'
import { int } from '../../graph/graph.ts'

export interface Direction {
  builder: GraphBuilder
  steps: number
  batch: number
  hidden: number
  inputs: number
  /** If true, runs from the last time step to the first. */
  backwards: boolean
  /** [time · batch, inputs] */
  x: string
  /** [gates · hidden, inputs] */
  w: string
  /** [gates · hidden, hidden] */
  r: string
  /** The input bias (w) and recurrent bias (r), each [gates · hidden]. */
  biases: { w: string; r: string } | undefined
}

/** Gradients of a cell's outputs. undefined means that no gradient reaches that output. */
export interface CellGradients {
  /** [time · batch, hidden] */
  y: string | undefined
  /** Gradients of the final states, each [batch, hidden]. */
  states: readonly (string | undefined)[]
}

export interface CellBackward {
  /** Gradient of x · wᵀ: [time · batch, gates · hidden]. */
  projected: string
  /** Gradient of the product with r, which is also the recurrent bias's gradient. Often identical to `projected`. */
  recurrent: string
  /** The previous step's h, for all steps: [time · batch, hidden]. */
  before: string
  /** Gradient of r, if it differs from recurrentᵀ · before. */
  r?: () => string
  /** Gradients of the initial states. */
  states: readonly string[]
}

export interface EmittedCell {
  /** [time · batch, hidden] */
  y: string
  /** The final states: h, and c for LSTM. Each is [batch, hidden]. */
  states: readonly string[]
  backward: (gradients: CellGradients) => CellBackward
}

/** `states` are the initial states. */
export type Cell = (direction: Direction, states: readonly string[]) => EmittedCell

/** x · wᵀ + bias, for all steps at once. */
export function projectInput({ builder, x, w }: Direction, bias: string | undefined): string {
  return builder.add('Gemm', bias === undefined ? [x, w] : [x, w, bias], { transB: int(1) })
}

export function sumOfBiases({ builder, biases }: Direction): string | undefined {
  return biases && builder.add('Add', [biases.w, biases.r])
}

/** Shifts a sequence so that each time step has the previous step's value. `first` fills the initial step. */
export function shiftByOneStep(direction: Direction, value: string, first: string): string {
  const { builder, steps, batch, backwards } = direction
  if (steps === 1) return first
  const rows = backwards ? [batch, steps * batch] : [0, (steps - 1) * batch]
  const rest = sliceRows(builder, value, rows)
  return builder.add('Concat', backwards ? [rest, first] : [first, rest], { axis: int(0) })
}

/** `start` is the gradient of the final h. `before` is the gradient of y, if any, shifted by one step. */
export function hiddenGradients(
  direction: Direction,
  { y, states }: CellGradients,
): { start: string; before: string | undefined } {
  const { builder, steps, batch, backwards } = direction
  const [final] = states
  if (y === undefined) return { start: final ?? zeros(direction), before: undefined }
  const last = sliceRows(builder, y, backwards ? [0, batch] : [(steps - 1) * batch, steps * batch])
  return {
    start: final === undefined ? last : builder.add('Add', [last, final]),
    before: shiftByOneStep(direction, y, zeros(direction)),
  }
}

export function zeros({ builder, batch, hidden }: Direction): string {
  return builder.add('ConstantOfShape', [builder.int64([batch, hidden])])
}

function sliceRows(builder: GraphBuilder, value: string, rows: readonly number[]): string {
  const [start = 0, end = 0] = rows
  return builder.add('Slice', [value, ...[[start], [end], [0]].map((bounds) => builder.int64(bounds))])
}

export function splitColumns(builder: GraphBuilder, value: string, widths: readonly number[]): string[] {
  return builder.addMultiOutput('Split', [value, builder.int64(widths)], widths.length, { axis: int(1) })
}

export function concatColumns(builder: GraphBuilder, values: readonly string[]): string {
  return builder.add('Concat', values, { axis: int(1) })
}

/** aᵀ · b */
export function transposedProduct(builder: GraphBuilder, a: string, b: string): string {
  return builder.add('Gemm', [a, b], { transA: int(1) })
}

/** y · (1 - y), the derivative of y = sigmoid(x). */
export function sigmoidSlope(builder: GraphBuilder, y: string): string {
  return builder.add('Mul', [y, builder.add('Sub', [builder.scalar(1), y])])
}

/** 1 - y², the derivative of y = tanh(x). */
export function tanhSlope(builder: GraphBuilder, y: string): string {
  return builder.add('Sub', [builder.scalar(1), builder.add('Mul', [y, y])])
}
