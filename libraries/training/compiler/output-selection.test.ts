/*
 * If a model has several outputs, the selected output is trained as if it were the only one. Published versions keep
 * all outputs.
 */
import { InferenceSession, Tensor } from '../onnx/onnx-runtime.ts'
import { describe, expect, it } from 'vitest'

import { compileTraining } from './compile.ts'
import { assertTrainable } from './trainability.ts'
import type { TrainingConfigurationInput } from '../configuration.ts'
import { int } from '../graph/graph.ts'
import { type Model, readModel } from '../onnx/read.ts'
import { publishModel } from '../onnx/publish.ts'
import { filled, MLP, modelBytes, type ModelParts, node, weight } from '../testdata/models.ts'

const SETTINGS: TrainingConfigurationInput = {
  loss: { type: 'MeanSquaredError' },
  optimizer: { type: 'SGD' },
  batchSize: 2,
}

/** Adds two non-differentiable outputs: one from a second head and one computed from y. */
const PARTS = {
  nodes: [
    ...MLP.nodes,
    node('MatMul', ['r', 'w3'], 'm'),
    node('Shrink', ['m'], 'second'),
    node('LpNormalization', ['y'], 'third'),
  ],
  initializers: { ...MLP.initializers, w3: weight(4, 5) },
}
const bytes = modelBytes({ ...PARTS, outputs: ['second', 'y', 'third'] })
const model = readModel(bytes)

const compile = (of: Model, output?: string) =>
  compileTraining(of, { ...SETTINGS, ...(output !== undefined && { output }) })

describe('a model with several outputs', () => {
  it('trains the selected output as if it were the only one', async () => {
    const chosen = await compile(model, 'y')
    const alone = await compile(readModel(modelBytes(MLP)))
    expect(chosen.manifest).toEqual(alone.manifest)
    expect(chosen.trainingStep).toEqual(alone.trainingStep)
    expect(chosen.evaluation).toEqual(alone.evaluation)
  })

  it('keeps all outputs in the published model', async () => {
    const { manifest } = await compile(model, 'y')
    const parameters = new Uint8Array(
      Float32Array.from({ length: manifest.parameterCount }, () => 0.25).buffer,
    )
    const published = readModel(await publishModel(bytes, manifest, parameters))
    expect(published.outputs).toEqual(model.outputs)
    expect(published.nodes).toEqual(model.nodes)
    expect(published.initializers.get('w2')).toEqual(filled(0.25, 4, 2))
    expect(published.initializers.get('w3')).toEqual(weight(4, 5))
  })

  it.each([
    { name: 'directly', alias: [], zeros: 'zeros' },
    { name: 'through an Identity', alias: [node('Identity', ['zeros'], 'alias')], zeros: 'alias' },
  ])('does not change a zero initializer that another output reads ($name)', async ({ alias, zeros }) => {
    const shared = modelBytes({
      nodes: [node('Gemm', ['x', 'w1', 'zeros'], 'y'), ...alias, node('Gemm', ['x', 'w2', zeros], 'aux')],
      initializers: { w1: weight(3, 2), w2: weight(3, 2), zeros: filled(0, 2) },
      outputs: ['y', 'aux'],
    })
    const { manifest } = await compile(readModel(shared), 'y')
    const parameters = new Uint8Array(new Float32Array(manifest.parameterCount).fill(5).buffer)
    const session = await InferenceSession.create(await publishModel(shared, manifest, parameters))
    const { y, aux } = await session.run({ x: new Tensor('float32', [0, 0, 0], [1, 3]) })
    expect(y?.data).toEqual(Float32Array.of(5, 5))
    expect(aux?.data).toEqual(Float32Array.of(0, 0))
  })

  it('allows a second output that is also a constant in the trained subgraph', async () => {
    const parts: ModelParts = {
      nodes: [
        node('Gemm', ['x', 'w1', 'zeros'], 'h'),
        node('Dropout', ['h', '', 'on'], 'd'),
        node('Gemm', ['d', 'w2', 'zeros'], 'y'),
      ],
      initializers: {
        w1: weight(3, 3),
        w2: weight(3, 3),
        zeros: filled(0, 3),
        on: { type: 'bool', shape: [], data: Uint8Array.of(1) },
      },
      outputs: ['y', 'zeros', 'on'],
    }
    const { manifest, initialParameters } = await compile(readModel(modelBytes(parts)), 'y')
    const published = await publishModel(modelBytes(parts), manifest, initialParameters)
    const session = await InferenceSession.create(published)
    expect(session.outputNames).toEqual(parts.outputs)
  })

  it('rejects a training-only output of BatchNormalization', async () => {
    const norm = {
      ...node('BatchNormalization', ['r', 'scale', 'bias', 'mean', 'variance'], 'n', {
        training_mode: int(1),
      }),
      outputs: ['n', 'new mean', 'new variance'],
    }
    const statistics = { scale: filled(1, 4), bias: weight(4), mean: weight(4), variance: filled(1, 4) }
    const parts = { nodes: [...MLP.nodes, norm], initializers: { ...MLP.initializers, ...statistics } }
    const model = readModel(modelBytes({ ...parts, outputs: ['y', 'new mean'] }))
    const want = /BatchNormalization "n" .*: its output "new mean" .*; only its first output may be used/
    await expect(assertTrainable(model)).rejects.toThrow(want)
    await expect(compile(model, 'y')).rejects.toThrow(want)
    await assertTrainable(readModel(modelBytes({ ...parts, outputs: ['y', 'n'] })))
  })

  it.each([
    {
      name: 'no output is selected',
      output: undefined,
      want: /3 outputs \("second", "y", "third"\); `output` must name/,
    },
    {
      name: 'the selected output does not exist',
      output: 'z',
      want: /output is "z"; the model has 3 outputs \("second", "y", "third"\)/,
    },
    {
      name: 'the selected output is not differentiable',
      output: 'second',
      want: /without a gradient: Shrink "second" \(output "second"\); remove it from/,
    },
  ])('throws an error: $name', async ({ output, want }) => {
    await expect(compile(model, output)).rejects.toThrow(want)
  })

  it('is trainable if at least one output is trainable', async () => {
    await assertTrainable(model)
  })

  it.each([
    {
      name: 'fewest problems',
      outputs: ['fixed', 'second'],
      want: /^no output of the model can be trained; "second" is the closest to it: .*gradient: Shrink "second"/,
    },
    {
      name: 'fewest unsupported operators',
      outputs: ['fourth', 'second'],
      want: /; "second" is the closest to it: .*gradient: Shrink "second"/,
    },
  ])('chooses which output to report if none is trainable: $name', async ({ outputs, want }) => {
    const nodes = [
      ...PARTS.nodes,
      node('Hardmax', ['w3'], 'fixed'),
      node('LpNormalization', ['second'], 'fourth'),
    ]
    await expect(assertTrainable(readModel(modelBytes({ ...PARTS, nodes, outputs })))).rejects.toThrow(want)
  })
})
