import { describe, expect, it } from 'vitest'

import { type Graph, int, type Node, type ValueInfo } from '../../graph/graph.ts'
import type { InferredType } from '../../onnx/shape-inference.ts'
import { estimatePeakBytes } from './peak-memory.ts'
import { node } from '../../testdata/models.ts'

/** The tests use 64 elements, or 256 bytes, which is the arena's minimum allocation. */
const float = (...shape: number[]): InferredType => ({ type: 'float32', shape })
const info = (name: string, ...shape: number[]): ValueInfo => ({ name, type: 'float32', shape })

function buildGraph(nodes: Node[], outputs = ['y']): Graph {
  return {
    inputs: [info('x', 64)],
    outputs: outputs.map((name) => ({ name })),
    initializers: new Map(),
    nodes,
  }
}

const SHAPES = new Map(['x', 'a', 'b', 'c', 'v', 'i', 'o', 'y'].map((name) => [name, float(64)] as const))

const CASES: { name: string; graph: Graph; shapes?: [string, InferredType][]; want: number }[] = [
  { name: 'is zero when the caller owns all values', graph: buildGraph([node('Relu', ['x'], 'y')]), want: 0 },
  {
    name: 'counts two alternating buffers for a chain of operators',
    graph: buildGraph([
      node('Erf', ['x'], 'a'),
      node('Erf', ['a'], 'b'),
      node('Erf', ['b'], 'c'),
      node('Erf', ['c'], 'y'),
    ]),
    want: 512,
  },
  {
    name: 'counts one buffer for a chain of in-place operators',
    graph: buildGraph([
      node('Exp', ['x'], 'a'),
      node('Exp', ['a'], 'b'),
      node('Exp', ['b'], 'c'),
      node('Exp', ['c'], 'y'),
    ]),
    want: 256,
  },
  {
    name: 'keeps a value live until its last use',
    graph: buildGraph([
      node('Erf', ['x'], 'a'),
      node('Erf', ['a'], 'b'),
      node('Erf', ['b'], 'c'),
      node('Mul', ['c', 'a'], 'y'),
    ]),
    want: 768,
  },
  {
    name: 'counts nothing for a view but keeps its source live',
    graph: buildGraph([
      node('Erf', ['x'], 'a'),
      node('Reshape', ['a', 'shape'], 'v'),
      node('Erf', ['x'], 'b'),
      node('Mul', ['v', 'b'], 'y'),
    ]),
    want: 512,
  },
  {
    name: 'follows execution order instead of listing order',
    graph: buildGraph(
      [node('Erf', ['x'], 'a'), node('Erf', ['x'], 'b'), node('Erf', ['b'], 'y'), node('Erf', ['a'], 'z')],
      ['y', 'z'],
    ),
    want: 256,
  },
  {
    name: 'accounts for the element size',
    graph: buildGraph([node('Greater', ['x', 'zero'], 'a'), node('Cast', ['a'], 'y', { to: int(1) })]),
    shapes: [['a', { type: 'bool', shape: [1024] }]],
    want: 1024,
  },
  {
    name: 'does not reuse a buffer of a different shape',
    graph: buildGraph([
      node('Erf', ['x'], 'a'),
      node('Erf', ['a'], 'b'),
      node('Erf', ['b'], 'c'),
      node('Erf', ['c'], 'y'),
    ]),
    shapes: [
      ['b', float(128)],
      ['c', float(192)],
    ],
    want: 256 + 512 + 768,
  },
  {
    name: 'includes the scratch memory of a convolution',
    graph: buildGraph([node('Conv', ['x', 'w'], 'y')]),
    shapes: [
      ['x', float(1, 1, 8, 8)],
      ['w', float(1, 1, 3, 3)],
      ['y', float(1, 1, 8, 8)],
    ],
    want: 4 * 9 * 64,
  },
  {
    name: 'includes the outputs of two loop iterations and the intermediates of one',
    graph: buildGraph([
      node('Loop', ['count', '', 'x'], 'y', {
        body: {
          kind: 'graph',
          value: {
            inputs: [info('i', 64)],
            outputs: [info('o', 64)],
            initializers: new Map(),
            nodes: [node('Erf', ['i'], 'a'), node('Erf', ['a'], 'o')],
          },
        },
      }),
    ]),
    want: 768,
  },
]

describe('estimatePeakBytes', () => {
  it.each(CASES)('$name', ({ graph, shapes = [], want }) => {
    expect(estimatePeakBytes(graph, new Map([...SHAPES, ...shapes]))).toBe(want)
  })
})
