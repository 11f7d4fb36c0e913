/*
 * The LSTM cell: i, o, f = sigmoid(…), c̃ = tanh(…), c' = f · c + i · c̃, h' = o · tanh(c'), where … is
 * x · wᵀ + h · rᵀ + biases. Backward factors are precomputed for all steps, leaving few products per step.
 */
import type { GraphBuilder } from '../../graph/builder.ts'
import { int } from '../../graph/graph.ts'
import { emitRecurrence } from './time-loop.ts'
import {
  type Cell,
  type CellBackward,
  type CellGradients,
  type Direction,
  type EmittedCell,
  hiddenGradients,
  projectInput,
  shiftByOneStep,
  concatColumns,
  sumOfBiases,
  zeros,
} from './cell.ts'

/** Activations of all steps, saved for the backward pass: [time · batch, hidden]. */
interface Saved {
  i: string
  o: string
  f: string
  /** c̃ */
  candidate: string
  /** f · c */
  remembered: string
  /** i · c̃ */
  added: string
  /** tanh(c') */
  squashed: string
  /** h' */
  y: string
  start: string
}

export const lstm: Cell = (direction, [h = '', c = '']): EmittedCell => {
  const { builder, steps, batch, backwards, r } = direction
  // One product per gate is cheaper than a single product followed by a Split.
  const [ri = '', ro = '', rf = '', rc = ''] = splitGates(builder, r)
  const { states, outputs } = emitRecurrence(builder, {
    steps,
    rows: batch,
    backwards,
    states: [h, c],
    sequences: projectGates(direction),
    step: (
      body,
      { states: [before = '', cell = ''], elements: [toI = '', toO = '', toF = '', toC = ''] },
    ) => {
      const emitGate = (activation: string, weight: string, input: string): string =>
        body.add(activation, [body.add('Gemm', [before, weight, input], { transB: int(1) })])
      const i = emitGate('Sigmoid', ri, toI)
      const o = emitGate('Sigmoid', ro, toO)
      const f = emitGate('Sigmoid', rf, toF)
      const candidate = emitGate('Tanh', rc, toC)
      const remembered = body.add('Mul', [f, cell])
      const added = body.add('Mul', [i, candidate])
      const next = body.add('Add', [remembered, added])
      const squashed = body.add('Tanh', [next])
      const y = body.add('Mul', [o, squashed])
      return { states: [y, next], outputs: [i, o, f, candidate, remembered, added, squashed] }
    },
  })
  const [i = '', o = '', f = '', candidate = '', remembered = '', added = '', squashed = ''] = outputs
  // Compute h' for all steps at once. If each step returned h' as both state and output, h' would be copied.
  const y = builder.add('Mul', [o, squashed])
  const saved = { i, o, f, candidate, remembered, added, squashed, y, start: h }
  return { y, states, backward: (gradients) => backward(direction, saved, gradients) }
}

/** x · wᵀ + biases of each gate, for all steps at once. */
function projectGates(direction: Direction): string[] {
  const { builder, w } = direction
  const sum = sumOfBiases(direction)
  const biases = sum === undefined ? [] : splitGates(builder, sum)
  return splitGates(builder, w).map((rows, gate) => projectInput({ ...direction, w: rows }, biases[gate]))
}

/** Splits a weight or bias into its parts for i, o, f and c̃. */
function splitGates(builder: GraphBuilder, value: string): string[] {
  return builder.addMultiOutput('Split', [value], 4, { axis: int(0), num_outputs: int(4) })
}

function backward(direction: Direction, saved: Saved, gradients: CellGradients): CellBackward {
  const { builder, steps, batch, backwards, r } = direction
  const { factors, throughCell } = computeFactors(builder, saved)
  const dh = hiddenGradients(direction, gradients)
  const { states, outputs } = emitRecurrence(builder, {
    steps,
    rows: batch,
    backwards: !backwards,
    states: [dh.start, gradients.states[1] ?? zeros(direction)],
    sequences: [factors, throughCell, saved.f, ...(dh.before === undefined ? [] : [dh.before])],
    step: (
      body,
      { states: [ofH = '', ofC = ''], elements: [factor = '', through = '', f = '', ...before] },
    ) => {
      const total = body.add('Add', [ofC, body.add('Mul', [ofH, through])])
      const each = concatColumns(body, [total, ofH, total, total])
      const sums = body.add('Mul', [each, factor])
      return {
        states: [body.add('Gemm', [sums, r, ...before]), body.add('Mul', [total, f])],
        outputs: [sums],
      }
    },
  })
  const [sums = ''] = outputs
  return { projected: sums, recurrent: sums, before: shiftByOneStep(direction, saved.y, saved.start), states }
}

/**
 * `factors` yields the pre-activation gradients of i, o, f and c̃. The factor for o is multiplied by the gradient of
 * h', and the other three by the gradient of c'. `throughCell` carries the gradient from h' to c'.
 */
function computeFactors(
  builder: GraphBuilder,
  { i, o, f, candidate, remembered, added, squashed, y }: Saved,
): { factors: string; throughCell: string } {
  // For a sigmoid gate g applied to v: g(1 - g) · v = (g · v)(1 - g), and g · v was already saved.
  const gateSlope = (share: string, gate: string): string =>
    builder.add('Mul', [share, builder.add('Sub', [builder.scalar(1), gate])])
  const slope = (gate: string, share: string, tanh: string): string =>
    builder.add('Sub', [gate, builder.add('Mul', [share, tanh])])
  const ofCandidate = slope(i, added, candidate)
  return {
    factors: concatColumns(builder, [
      gateSlope(added, i),
      gateSlope(y, o),
      gateSlope(remembered, f),
      ofCandidate,
    ]),
    throughCell: slope(o, y, squashed),
  }
}
