import { describe, expect, it } from 'vitest'

import { compileTraining } from './compile.ts'
import { int, int64Tensor, ints } from '../graph/graph.ts'
import { readModel } from '../onnx/read.ts'
import { filled, MLP, modelBytes, type ModelParts, node, weight, x } from '../testdata/models.ts'

const compile = (parts: ModelParts) =>
  compileTraining(readModel(modelBytes(parts)), {
    loss: { type: 'MeanSquaredError' },
    optimizer: { type: 'SGD' },
    batchSize: 4,
  })

/** A [time, batch, features] LSTM as exporters write it, so the input's first axis is time. */
const TIME_FIRST: ModelParts = {
  inputs: [x(20, 1, 3)],
  nodes: [node('LSTM', ['x', 'w', 'r'], 'h', { hidden_size: int(2) }), node('Squeeze', ['h', 'one'], 'y')],
  initializers: { w: weight(1, 8, 3), r: weight(1, 8, 2), one: int64Tensor([1]) },
}

const MIXED: Record<string, ModelParts> = {
  'time as the first axis': TIME_FIRST,
  'a mean over the batch': {
    ...MLP,
    nodes: [
      ...MLP.nodes.slice(0, -1),
      node('ReduceMean', ['r'], 'm', { axes: ints([0]) }),
      node('Sub', ['r', 'm'], 'd'),
      node('Gemm', ['d', 'w2', 'b2'], 'y'),
    ],
  },
  'a cumulative sum over the batch': {
    ...MLP,
    nodes: [
      ...MLP.nodes.slice(0, -1),
      node('CumSum', ['r', 'zero'], 's'),
      node('Gemm', ['s', 'w2', 'b2'], 'y'),
    ],
    initializers: { ...MLP.initializers, zero: { ...int64Tensor([0]), shape: [] } },
  },
}

describe('row independence probe', () => {
  it.each(Object.keys(MIXED))('warns about %s', async (name) => {
    const { warnings, report } = await compile(MIXED[name] ?? MLP)
    expect(warnings).toEqual([expect.stringContaining('for one row of "x" depends on the other rows')])
    expect(report.hints).toEqual(warnings)
  })

  it('does not warn if random samples would be out-of-range indices', async () => {
    const nodes = [
      node('Mul', ['x', 'nine'], 's'),
      node('Cast', ['s'], 'i', { to: int(7) }),
      node('Gather', ['w', 'i'], 'y'),
    ]
    const { warnings } = await compile({ nodes, initializers: { w: weight(10, 2), nine: filled(9) } })
    expect(warnings).toEqual([])
  })

  it('does not warn about a model that draws random numbers', async () => {
    const nodes = [
      node('RandomNormalLike', ['x'], 'n'),
      node('Add', ['x', 'n'], 's'),
      node('MatMul', ['s', 'w'], 'y'),
    ]
    expect((await compile({ nodes, initializers: { w: weight(3, 2) } })).warnings).toEqual([])
  })

  it('does not warn about batch statistics that are used only in training', async () => {
    const nodes = [
      {
        ...node('BatchNormalization', ['x', 'scale', 'bias', 'mean', 'variance'], 'n', {
          training_mode: int(1),
        }),
        outputs: ['n', 'newMean', 'newVariance'],
      },
      node('Dropout', ['n', '', 'yes'], 'd'),
      node('MatMul', ['d', 'w'], 'y'),
    ]
    const [scale, bias, mean, variance] = [1, 0, 0, 1].map((value) => filled(value, 3))
    const yes = { type: 'bool' as const, shape: [], data: Uint8Array.of(1) }
    const initializers = {
      w: weight(3, 2),
      scale: scale!,
      bias: bias!,
      mean: mean!,
      variance: variance!,
      yes,
    }
    expect((await compile({ nodes, initializers })).warnings).toEqual([])
  })
})
