/*
 * An operator may declare several usable outputs. Its backward function then receives one gradient per output. An entry
 * is undefined if no gradient reaches that output.
 */
import { describe, expect, it } from 'vitest'

import { emitBackward } from './backward.ts'
import { GraphBuilder } from '../../graph/builder.ts'
import type { Node } from '../../graph/graph.ts'
import type { Backward } from '../../operators/common/operator.ts'

function node(op: string, inputs: string[], outputs: string[]): Node {
  return { op, name: op, inputs, outputs, attributes: {} }
}

/** w → Pair → (a, b, c), where c is int64. Join computes y from the `used` outputs. */
function runBackward(used: string[], backward: Backward): Map<string, string> {
  const passing: Backward = (dy) => used.map((name) => () => `${dy} to ${name}`)
  const steps = [
    { node: node('Pair', ['w'], ['a', 'b', 'c']), backward },
    { node: node('Join', used, ['y']), backward: passing },
  ]
  const types = new Map([
    ...['a', 'b', 'y'].map((name) => [name, 'float32'] as const),
    ['c', 'int64'] as const,
  ])
  return emitBackward({ builder: new GraphBuilder([]), steps, types }, new Map([['y', 'dy']]), ['w'])
}

describe('backward pass of a multi-output node', () => {
  const seen: (readonly (string | undefined)[])[] = []
  const recording: Backward = {
    ofOutputs: (dys) => {
      seen.push(dys)
      return [() => 'dw']
    },
  }

  it.each([
    { name: 'passes the gradient of each output', used: ['a', 'b'], want: ['dy to a', 'dy to b', undefined] },
    {
      name: 'passes the gradient of a later output when the first has none',
      used: ['b'],
      want: [undefined, 'dy to b', undefined],
    },
    {
      name: 'passes no gradient for an integer output',
      used: ['a', 'c'],
      want: ['dy to a', undefined, undefined],
    },
  ])('$name', ({ used, want }) => {
    expect([...runBackward(used, recording)]).toEqual([['w', 'dw']])
    expect(seen.at(-1)).toEqual(want)
  })

  it('skips the backward function if no gradient reaches the node', () => {
    const before = seen.length
    expect([...runBackward(['c'], recording)]).toEqual([])
    expect([...runBackward(['b'], () => [() => 'dw'])]).toEqual([])
    expect(seen.length).toBe(before)
  })
})
