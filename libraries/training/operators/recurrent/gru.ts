/*
 * The GRU cell: z, r = sigmoid(…), h̃ = tanh(…), h' = h̃ + z · (h - h̃). If linear_before_reset is 1 (PyTorch), the
 * reset gate r scales h's projection plus bias. If it is 0 (ONNX's default), r scales h itself.
 */
import type { GraphBuilder } from '../../graph/builder.ts'
import { int } from '../../graph/graph.ts'
import { emitRecurrence } from './time-loop.ts'
import {
  type Cell,
  type CellBackward,
  type CellGradients,
  splitColumns,
  type Direction,
  hiddenGradients,
  projectInput,
  shiftByOneStep,
  concatColumns,
  sigmoidSlope,
  sumOfBiases,
  tanhSlope,
  transposedProduct,
} from './cell.ts'

/** Activations of all steps, saved for the backward pass: [time · batch, …]. */
interface Saved {
  /** z and r, concatenated along the columns. */
  gates: string
  /** h̃ */
  candidate: string
  y: string
  /** The initial h. */
  start: string
}

export const gruResetAfter: Cell = (direction, [start = '']) => {
  const { builder, steps, batch, hidden, backwards, r } = direction
  const projected = projectInput(direction, direction.biases?.w)
  const [forGates = '', forCandidate = ''] = splitColumns(builder, projected, [2 * hidden, hidden])
  const besideH = concatColumns(builder, [forGates, zerosLike(builder, forCandidate)])
  const { states, outputs } = emitRecurrence(builder, {
    steps,
    rows: batch,
    backwards,
    states: [start],
    sequences: [direction.biases ? builder.add('Add', [besideH, direction.biases.r]) : besideH, forCandidate],
    step: (body, { states: [h = ''], elements: [input = '', proposal = ''] }) => {
      const sums = body.add('Gemm', [h, r, input], { transB: int(1) })
      const [opening = '', ofH = ''] = splitColumns(body, sums, [2 * hidden, hidden])
      const gates = body.add('Sigmoid', [opening])
      const [z = '', reset = ''] = splitColumns(body, gates, [hidden, hidden])
      const candidate = body.add('Tanh', [body.add('Add', [proposal, body.add('Mul', [reset, ofH])])])
      const y = blendState(body, { z, h, candidate })
      return { states: [y], outputs: [gates, candidate, ofH, y] }
    },
  })
  const [gates = '', candidate = '', ofH = '', y = ''] = outputs
  const saved = { gates, candidate, y, start }
  return { y, states, backward: (gradients) => backwardAfter(direction, { ...saved, ofH }, gradients) }
}

function blendState(
  builder: GraphBuilder,
  { z, h, candidate }: { z: string; h: string; candidate: string },
): string {
  const difference = builder.add('Sub', [h, candidate])
  return builder.add('Add', [candidate, builder.add('Mul', [z, difference])])
}

function zerosLike(builder: GraphBuilder, value: string): string {
  return builder.add('ConstantOfShape', [builder.add('Shape', [value])])
}

/** Each pre-activation gradient is the gradient of h' times a factor that can be precomputed for all steps. */
function backwardAfter(
  direction: Direction,
  saved: Saved & { ofH: string },
  gradients: CellGradients,
): CellBackward {
  const { builder, steps, batch, backwards, r } = direction
  const { z, reset, ofZ, ofCandidate, before } = computeFactors(direction, saved)
  const [, resetSlope = ''] = gateSlopes(direction, saved)
  const ofReset = builder.add('Mul', [ofCandidate, builder.add('Mul', [saved.ofH, resetSlope])])
  const factors = concatColumns(builder, [ofZ, ofReset, builder.add('Mul', [ofCandidate, reset])])
  const dh = hiddenGradients(direction, gradients)
  const { states, outputs } = emitRecurrence(builder, {
    steps,
    rows: batch,
    backwards: !backwards,
    states: [dh.start],
    sequences: [factors, ofCandidate, z, ...(dh.before === undefined ? [] : [dh.before])],
    step: (body, { states: [ofH = ''], elements: [factor = '', ofProposal = '', saved = '', ...others] }) => {
      const sums = body.add('Mul', [concatColumns(body, [ofH, ofH, ofH]), factor])
      const direct = body.add('Mul', [ofH, saved])
      const added = others.map((other) => body.add('Add', [direct, other]))
      return {
        states: [body.add('Gemm', [sums, r, added[0] ?? direct])],
        outputs: [sums, body.add('Mul', [ofH, ofProposal])],
      }
    },
  })
  const [recurrent = '', proposal = ''] = outputs
  const { hidden } = direction
  const [ofGates = ''] = splitColumns(builder, recurrent, [2 * hidden, hidden])
  return {
    projected: concatColumns(builder, [ofGates, proposal]),
    recurrent,
    before,
    states,
  }
}

interface Factors {
  z: string
  reset: string
  /** Factors that turn the gradient of h' into the pre-activation gradients of z and h̃. */
  ofZ: string
  ofCandidate: string
  /** h of the previous step. */
  before: string
}

function computeFactors(direction: Direction, saved: Saved): Factors {
  const { builder, hidden } = direction
  const [z = '', reset = ''] = splitColumns(builder, saved.gates, [hidden, hidden])
  const [zSlope = ''] = gateSlopes(direction, saved)
  const before = shiftByOneStep(direction, saved.y, saved.start)
  const difference = builder.add('Sub', [before, saved.candidate])
  const rest = builder.add('Sub', [builder.scalar(1), z])
  return {
    z,
    reset,
    ofZ: builder.add('Mul', [difference, zSlope]),
    ofCandidate: builder.add('Mul', [rest, tanhSlope(builder, saved.candidate)]),
    before,
  }
}

function gateSlopes({ builder, hidden }: Direction, { gates }: Saved): string[] {
  return splitColumns(builder, sigmoidSlope(builder, gates), [hidden, hidden])
}

export const gruResetBefore: Cell = (direction, [start = '']) => {
  const { builder, steps, batch, hidden, backwards } = direction
  const weights = splitWeights(direction)
  const projected = projectInput(direction, sumOfBiases(direction))
  const { states, outputs } = emitRecurrence(builder, {
    steps,
    rows: batch,
    backwards,
    states: [start],
    sequences: splitColumns(builder, projected, [2 * hidden, hidden]),
    step: (body, { states: [h = ''], elements: [forGates = '', proposal = ''] }) => {
      const gates = body.add('Sigmoid', [body.add('Gemm', [h, weights.gates, forGates], { transB: int(1) })])
      const [z = '', reset = ''] = splitColumns(body, gates, [hidden, hidden])
      const scaled = body.add('Mul', [reset, h])
      const sum = body.add('Gemm', [scaled, weights.candidate, proposal], { transB: int(1) })
      const candidate = body.add('Tanh', [sum])
      const y = blendState(body, { z, h, candidate })
      return { states: [y], outputs: [gates, candidate, y] }
    },
  })
  const [gates = '', candidate = '', y = ''] = outputs
  const saved = { gates, candidate, y, start }
  return { y, states, backward: (gradients) => backwardBefore(direction, { ...saved, weights }, gradients) }
}

interface Weights {
  gates: string
  candidate: string
}

function splitWeights({ builder, hidden, r }: Direction): Weights {
  const [gates = '', candidate = ''] = builder.addMultiOutput(
    'Split',
    [r, builder.int64([2 * hidden, hidden])],
    2,
    {
      axis: int(0),
    },
  )
  return { gates, candidate }
}

function backwardBefore(
  direction: Direction,
  saved: Saved & { weights: Weights },
  gradients: CellGradients,
): CellBackward {
  const { builder, steps, batch, backwards } = direction
  const { z, reset, ofZ, ofCandidate, before } = computeFactors(direction, saved)
  const [, resetSlope = ''] = gateSlopes(direction, saved)
  const ofReset = builder.add('Mul', [before, resetSlope])
  const dh = hiddenGradients(direction, gradients)
  const { states, outputs } = emitRecurrence(builder, {
    steps,
    rows: batch,
    backwards: !backwards,
    states: [dh.start],
    sequences: [ofZ, ofCandidate, ofReset, z, reset, ...(dh.before === undefined ? [] : [dh.before])],
    step: (body, { states: [ofH = ''], elements }) => {
      const [zFactor = '', candidateFactor = '', resetFactor = '', keptZ = '', keptReset = '', ...others] =
        elements
      const candidate = body.add('Mul', [ofH, candidateFactor])
      const scaled = body.add('Gemm', [candidate, saved.weights.candidate])
      const gates = concatColumns(body, [
        body.add('Mul', [ofH, zFactor]),
        body.add('Mul', [scaled, resetFactor]),
      ])
      const direct = [body.add('Mul', [ofH, keptZ]), body.add('Mul', [scaled, keptReset]), ...others]
      return {
        states: [body.add('Gemm', [gates, saved.weights.gates, body.sum(direct)])],
        outputs: [gates, candidate],
      }
    },
  })
  const [gates = '', candidate = ''] = outputs
  const sums = concatColumns(builder, [gates, candidate])
  const scaled = (): string => builder.add('Mul', [reset, before])
  return {
    projected: sums,
    recurrent: sums,
    before,
    r: () => {
      const parts = [
        transposedProduct(builder, gates, before),
        transposedProduct(builder, candidate, scaled()),
      ]
      return builder.add('Concat', parts, { axis: int(0) })
    },
    states,
  }
}
