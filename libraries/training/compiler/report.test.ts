import { readFileSync } from 'node:fs'

import { describe, expect, it } from 'vitest'

import { compileTraining } from './compile.ts'
import type { TrainingConfigurationInput } from '../configuration.ts'
import { int } from '../graph/graph.ts'
import { readModel } from '../onnx/read.ts'
import { MLP, modelBytes, node, x } from '../testdata/models.ts'

const ADAM: TrainingConfigurationInput = {
  loss: { type: 'MeanSquaredError' },
  optimizer: { type: 'Adam' },
  objective: { type: 'Proximal', mu: 1 },
  batchSize: 4,
  evaluationBatchSize: 9,
}

async function compile(bytes: Uint8Array, configuration: Partial<TrainingConfigurationInput> = {}) {
  const compiled = await compileTraining(readModel(bytes), { ...ADAM, ...configuration })
  return { ...compiled, report: compiled.report }
}

describe('compile report', () => {
  it('counts the operators in the model, the training graph and the evaluation graph', async () => {
    const { report, evaluation } = await compile(modelBytes(MLP))
    const gemm = report.operators.find(({ operator }) => operator === 'Gemm')
    expect(gemm).toMatchObject({ model: 2, evaluation: 2 })
    expect(gemm?.trainingStep).toBeGreaterThanOrEqual(5)
    expect(report.operators.find(({ operator }) => operator === 'Sqrt')).toMatchObject({
      model: 0,
      evaluation: 0,
    })
    expect(report.nodes).toMatchObject({
      model: 3,
      folded: 0,
      evaluation: readModel(evaluation).nodes.length,
    })
    const counted = report.operators.reduce((sum, { trainingStep }) => sum + trainingStep, 0)
    expect(counted).toBe(report.nodes.trainingStep)
  })

  it('classifies each parameter as trained or frozen', async () => {
    const { report } = await compile(modelBytes(MLP), { frozen: ['*1'] })
    expect(report.parameters).toEqual([
      { name: 'w2', shape: [4, 2], kind: 'trained' },
      { name: 'b2', shape: [2], kind: 'trained' },
      { name: 'w1', shape: [3, 4], kind: 'frozen' },
      { name: 'b1', shape: [4], kind: 'frozen' },
    ])
    expect(report.elements).toEqual({ trained: 10, state: 0, frozen: 16, optimizerState: 20, constants: 10 })
    expect(report.memory).toMatchObject({ parameters: 80, optimizerState: 160 })
  })

  it('distinguishes running state from trained parameters', async () => {
    const bytes = readFileSync(new URL('../testdata/cnn.onnx', import.meta.url))
    const { report } = await compile(bytes, { loss: { type: 'SoftmaxCrossEntropy' } })
    const state = report.parameters.filter(({ kind }) => kind === 'state').map(({ shape }) => shape)
    expect(state).toEqual([[6], [6], [10], [10]])
    expect(report.elements.state).toBe(32)
    // Two 3x3 convolutions, over 8x8 and 4x4 positions, then a 40 x 4 linear layer.
    expect(report.multiplyAddsPerSample).toBe(6 * 64 * 9 + 10 * 16 * 6 * 9 + 40 * 4)
  })

  it('reports activation memory, multiply-adds and file sizes', async () => {
    const { report, trainingStep, evaluation } = await compile(modelBytes(MLP), { stepsPerCall: 8 })
    // 4 rows of h [4], r [4] and y [2].
    expect(report.memory.values).toBe(4 * 10 * 4)
    expect(report.multiplyAddsPerSample).toBe(3 * 4 + 4 * 2)
    expect(report.files).toEqual({ trainingStep: trainingStep.length, evaluation: evaluation.length })
    expect(report).toMatchObject({ batchSize: 4, evaluationBatchSize: 9, stepsPerCall: 8 })
  })

  it('estimates a peak memory that grows with the batch size', async () => {
    const [small, large] = await Promise.all(
      [4, 40_000].map(async (batchSize) => (await compile(modelBytes(MLP), { batchSize })).report.memory),
    )
    // At some point, the backward pass needs all of these in memory: h or r [4], the gradient of y [2] and the gradient
    // of r [4].
    expect(large!.peak - small!.peak).toBeGreaterThanOrEqual(39_996 * 10 * 4)
    // At most twice the size of all forward and backward values.
    expect(large!.peak - small!.peak).toBeLessThan(2 * 40_000 * 40 * 4)
  })

  it("estimates less memory with DP-SGD, which stores only one example's activations", async () => {
    const { report } = await compile(modelBytes(MLP), {
      batchSize: 40_000,
      evaluationBatchSize: 1,
      privacy: { clippingNorm: 1, noiseMultiplier: 0 },
    })
    const { report: plain } = await compile(modelBytes(MLP), { batchSize: 40_000 })
    expect(report.memory.peak).toBeLessThan(plain.memory.peak)
  })

  it('lists the applied fusions', async () => {
    const loss = { type: 'SoftmaxCrossEntropy' } as const
    const optimizer = { type: 'SGD' } as const
    const [, , last] = MLP.nodes
    const nodes = [
      ...MLP.nodes.slice(0, 2),
      { ...last!, outputs: ['z'] },
      node('Softmax', ['z'], 'y', { axis: int(1) }),
    ]
    const { report: mlp } = await compile(modelBytes({ ...MLP, nodes }), { loss, optimizer })
    expect(mlp.fusions).toContainEqual({ fusion: 'ActivationInLoss', count: 1 })
    const cnn = readFileSync(new URL('../testdata/cnn.onnx', import.meta.url))
    const { report } = await compile(cnn, { loss, optimizer, objective: { type: 'Plain' } })
    // The model has one MaxPool and one fully connected layer.
    expect(report.fusions).toEqual([
      { fusion: 'ReluAfterPooling', count: 1 },
      { fusion: 'UpdateInProduct', count: 1 },
    ])
  })

  it('counts constant-folded and unused nodes', async () => {
    const { report } = await compile(
      modelBytes({
        ...MLP,
        inputs: [x('batch', 3)],
        nodes: [
          ...MLP.nodes.slice(0, 2),
          node('Gemm', ['r', 'w2', 'b2'], 'z'),
          node('Shape', ['z'], 'size'),
          node('Reshape', ['z', 'size'], 'y'),
          node('Softmax', ['z'], 'unused', { axis: int(1) }),
        ],
      }),
    )
    expect(report.nodes).toMatchObject({ model: 6, folded: 2 })
  })
})
