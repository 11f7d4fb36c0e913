import { type Attributes, int, getInt } from '../graph/graph.ts'
import { readConstantInts } from './common/constant-inputs.ts'
import { emitAsIs, input, type Operator } from './common/operator.ts'

const cumSum: Operator = {
  emit: (node, emitter) => {
    emitAsIs(node, emitter)
    readConstantInts(node, 1, { emitter, what: 'axis' })
    const attributes: Attributes = {
      exclusive: int(getInt(node, 'exclusive', 0)),
      reverse: int(1 - getInt(node, 'reverse', 0)),
    }
    return (dy) => [() => emitter.builder.add('CumSum', [dy, input(node, 1)], attributes)]
  },
}

const trilu: Operator = {
  emit: (node, emitter) => {
    emitAsIs(node, emitter)
    const diagonal = input(node, 1)
    const upper = int(getInt(node, 'upper', 1))
    return (dy) => [() => emitter.builder.add('Trilu', diagonal === '' ? [dy] : [dy, diagonal], { upper })]
  },
}

/** The gradient is the same reversal applied to dy. */
const reverseSequence: Operator = {
  emit: (node, emitter) => {
    emitAsIs(node, emitter)
    readConstantInts(node, 1, { emitter, what: 'sequence_lens' })
    return (dy) => [() => emitter.builder.add('ReverseSequence', [dy, input(node, 1)], node.attributes)]
  },
}

export const scan: Record<string, Operator> = {
  CumSum: cumSum,
  ReverseSequence: reverseSequence,
  Trilu: trilu,
}
