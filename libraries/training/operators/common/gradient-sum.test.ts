import { describe, expect, it } from 'vitest'

import { GraphBuilder } from '../../graph/builder.ts'
import type { Node } from '../../graph/graph.ts'

import { sumGradients } from './gradient-sum.ts'

/**
 * Returns the node that sums the gradients of a [6, 2] value. Each argument is one gradient's padding, or undefined for
 * no padding.
 */
function sumNode(...pads: (readonly number[] | undefined)[]): Node | undefined {
  const builder = new GraphBuilder([])
  const gradients = pads.map((given, index) => {
    const value = builder.input(`g${index}`, [])
    return given ? builder.add('Pad', [value, builder.int64(given)]) : value
  })
  return builder.producer(sumGradients(builder, gradients, [6, 2]))
}

/** Returns the padding that places a slice at rows [from, to) of a 6-row value. */
const rows = (from: number, to: number): number[] => [from, 0, 6 - to, 0]

describe('sumGradients', () => {
  it('concatenates slices in order if they tile the value', () => {
    const whole = sumNode(rows(0, 1), rows(4, 6), rows(1, 4))
    expect(whole).toMatchObject({ op: 'Concat', inputs: ['g0', 'g2', 'g1'] })
    expect(whole?.attributes).toEqual({ axis: { kind: 'int', value: 0 } })
  })

  const added: { name: string; pads: (readonly number[] | undefined)[] }[] = [
    { name: 'overlap', pads: [rows(0, 4), rows(3, 6)] },
    { name: 'leave a gap', pads: [rows(0, 2), rows(3, 6)] },
    { name: 'miss the end', pads: [rows(0, 2), rows(2, 5)] },
    { name: 'miss the start', pads: [rows(1, 2), rows(2, 6)] },
    { name: 'are along different axes', pads: [rows(0, 3), [0, 1, 0, 0]] },
    { name: 'are padded along two axes', pads: [[0, 0, 3, 1], rows(3, 6)] },
    { name: 'repeat', pads: [rows(0, 3), rows(0, 3), rows(3, 6)] },
    { name: 'are mixed with a full-size gradient', pads: [rows(0, 3), rows(3, 6), undefined] },
    { name: 'have negative padding', pads: [rows(0, 3), [3, 0, 0, -1]] },
  ]
  it.each(added)('adds the slices instead of concatenating them: $name', ({ pads }) => {
    expect(sumNode(...pads)?.op).toBe('Sum')
  })
})
