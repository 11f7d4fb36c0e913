/*
 * The host-side optimizer step must be bit-identical to the in-graph step. The tests cover every optimizer, both native
 * and TypeScript kernels, padding, Dropout, running statistics, clipping and objectives.
 */
import { readFileSync } from 'node:fs'

import { describe, expect, it } from 'vitest'

import { ensureAddon } from '#kernels/native/build.ts'
import { loadCompiledKernels } from '#kernels/native-kernels.ts'
import { referenceKernels } from '#kernels/reference-kernels.ts'

import { type CompiledModel, compileTraining } from '../compile.ts'
import { Optimizer, type TrainingConfigurationInput } from '../../configuration.ts'
import { buildHostStep } from './host-step.ts'
import { readModel } from '../../onnx/read.ts'
import type { TrainResult } from '../../runtime/requests.ts'
import type { TrainerOptions } from '../../runtime/cpu-engine.ts'
import { LocalTrainer } from '../../runtime/local-trainer.ts'
import { filled, modelBytes, type ModelParts, node, someNumbers, weight, x } from '../../testdata/models.ts'

await ensureAddon()
const [compiledKernel] = loadCompiledKernels()

const OPTIMIZERS: { name: string; optimizer: TrainingConfigurationInput['optimizer'] }[] = [
  { name: 'SGD with weight decay', optimizer: { type: 'SGD', weightDecay: 0.01 } },
  { name: 'SGD with momentum', optimizer: { type: 'SGD', momentum: 0.9 } },
  { name: 'SGD with Nesterov momentum', optimizer: { type: 'SGD', momentum: 0.9, nesterov: true } },
  { name: 'Adam', optimizer: { type: 'Adam' } },
  { name: 'Adam with weight decay', optimizer: { type: 'Adam', weightDecay: 0.01 } },
  { name: 'AdamW', optimizer: { type: 'AdamW' } },
  { name: 'AdamW without weight decay', optimizer: { type: 'AdamW', weightDecay: 0 } },
  { name: 'Adagrad', optimizer: { type: 'Adagrad', initialAccumulator: 0.1 } },
  { name: 'RMSProp', optimizer: { type: 'RMSProp' } },
  {
    name: 'centered RMSProp with momentum and weight decay',
    optimizer: { type: 'RMSProp', momentum: 0.9, centered: true, weightDecay: 0.01 },
  },
  { name: 'Yogi', optimizer: { type: 'Yogi' } },
]

/** Both biases have the same gradient tensor. */
const TWO_BIASES: ModelParts = {
  inputs: [x('batch', 3)],
  nodes: [
    node('MatMul', ['x', 'w'], 'h'),
    node('Add', ['h', 'b'], 'k'),
    node('Add', ['k', 'c'], 'l'),
    node('Relu', ['l'], 'y'),
  ],
  initializers: { w: filled(0.1, 3, 2), b: filled(0.2, 2), c: filled(0.3, 2) },
}

const ADAM = { loss: { type: 'SoftmaxCrossEntropy' }, optimizer: { type: 'Adam' }, batchSize: 4 } as const
const CNN = readFileSync(new URL('../../testdata/cnn.onnx', import.meta.url))

describe('host-side optimizer step', () => {
  it.each(OPTIMIZERS)('is bit-identical to the in-graph step: $name', async ({ optimizer }) => {
    const [want, got] = await trainInBothModes(CNN, { ...ADAM, optimizer })
    expect(got).toEqual(want)
  })

  it('only approximates the in-graph step for plain SGD, because the graph folds the learning rate into products', async () => {
    const [want, got] = await trainInBothModes(CNN, { ...ADAM, optimizer: { type: 'SGD' } })
    for (const [index, value] of want.parameters.entries())
      expect(got.parameters[index]).toBeCloseTo(value, 5)
  })

  it.each<{ name: string; more: Partial<TrainingConfigurationInput> }>([
    { name: 'clipping by norm', more: { gradientClipping: { type: 'Norm', maximum: 0.1 } } },
    { name: 'clipping by value', more: { gradientClipping: { type: 'Value', maximum: 0.01 } } },
    { name: 'a proximal term', more: { objective: { type: 'Proximal', mu: 0.5 } } },
    { name: 'a frozen parameter', more: { frozen: ['*bias'] } },
  ])('is bit-identical to the in-graph step (variant: $name)', async ({ more }) => {
    const [want, got] = await trainInBothModes(CNN, { ...ADAM, ...more })
    expect(got).toEqual(want)
  })

  it('is bit-identical to the in-graph step when two parameters share a gradient', async () => {
    const configuration = { ...ADAM, loss: { type: 'MeanSquaredError' } } as const
    const [want, got] = await trainInBothModes(modelBytes(TWO_BIASES), configuration)
    expect(got).toEqual(want)
  })
})

describe('update mode selection', () => {
  it('updates in the graph when a call runs several steps', async () => {
    const { manifest, report } = await compileTraining(readModel(CNN), ADAM)
    expect(manifest).toMatchObject({ update: 'Graph', learningRate: 'learning_rate' })
    expect(manifest.stepsPerCall).toBeGreaterThan(1)
    expect(report.update).toBe('Graph')
  })

  it('updates on the host when a step is expensive', async () => {
    const parts: ModelParts = {
      inputs: [x('batch', 2048)],
      nodes: [node('MatMul', ['x', 'w'], 'h'), node('MatMul', ['h', 'v'], 'y')],
      initializers: { w: filled(0.01, 2048, 1024), v: filled(0.01, 1024, 2) },
    }
    const { manifest, report } = await compileTraining(readModel(modelBytes(parts)), {
      ...ADAM,
      batchSize: 64,
    })
    expect(manifest).toMatchObject({ update: 'Host', stepsPerCall: 1, state: [] })
    expect(manifest.learningRate).toBeUndefined()
    expect(manifest.corrections).toBeUndefined()
    expect(report.elements.optimizerState).toBe(2 * manifest.trainableCount)
    expect(report.memory.optimizerState).toBe(4 * 2 * manifest.trainableCount)
  })

  it('rejects host updates with several steps per call', async () => {
    const wrong = { ...ADAM, update: 'Host', stepsPerCall: 2 } as const
    await expect(compileTraining(readModel(CNN), wrong)).rejects.toThrow('update Host needs stepsPerCall 1')
  })
})

it.each(['Graph', 'Host'] as const)(
  'trains reproducibly on two threads with update mode %s',
  async (update) => {
    const parts: ModelParts = {
      inputs: [x('batch', 300)],
      nodes: [node('MatMul', ['x', 'w'], 'h'), node('Tanh', ['h'], 'k'), node('MatMul', ['k', 'v'], 'y')],
      initializers: { w: weight(300, 500), v: weight(500, 2) },
    }
    const given = { ...ADAM, update, stepsPerCall: 1, threads: 2 }
    const compiled = await compileTraining(readModel(modelBytes(parts)), given)
    const options = compiledKernel ? { kernels: compiledKernel } : {}
    const want = await train(compiled, options)
    const others = [await train(compiled, options), await train(compiled, options)]
    for (const other of others) expect(other).toEqual(want)
  },
)

it('computes a weighted sum of the gradients of several shards', () => {
  const { program, scalars } = buildHostStep(Optimizer.parse({ type: 'SGD' }), 3)
  const vectors = [
    [10, 20],
    [4, 8],
    [1, 2],
    [0, 4],
  ].map((values) => Float32Array.from(values))
  referenceKernels.runElementwise(program, scalars(2, 1, [0.5, 0.25, 0.25]), vectors, 1)
  // 10 - 2 · (2 + 0.25 + 0), 20 - 2 · (4 + 0.5 + 1)
  expect(vectors[0]).toEqual(Float32Array.of(5.5, 9))
})

it("compiles Adam to two registers and starts Yogi's state at initialAccumulator", () => {
  const adam = buildHostStep(Optimizer.parse({ type: 'Adam' }))
  expect(adam.state).toEqual([0, 0])
  expect(adam.program).toMatchObject({ vectors: 4, registers: 2, scalars: 4 })
  expect(buildHostStep(Optimizer.parse({ type: 'Yogi', initialAccumulator: 0.5 })).state).toEqual([0, 0.5])
})

async function trainInBothModes(
  model: Uint8Array,
  configuration: TrainingConfigurationInput,
): Promise<[want: TrainResult, got: TrainResult]> {
  const inGraph = await compileTraining(readModel(model), {
    ...configuration,
    update: 'Graph',
    stepsPerCall: 1,
  })
  const onHost = await compileTraining(readModel(model), { ...configuration, update: 'Host' })
  const want = await train(inGraph, {})
  const compiled = await train(onHost, compiledKernel ? { kernels: compiledKernel } : {})
  const plain = await train(onHost, { kernels: referenceKernels })
  expect(want.parameters).not.toEqual(new Float32Array(inGraph.initialParameters.buffer))
  expect(plain).toEqual(compiled)
  return [want, compiled]
}

/** 26 samples: six batches of 4, and one of 2. */
async function train(
  { manifest, ...artifacts }: CompiledModel,
  options: TrainerOptions,
): Promise<TrainResult> {
  const trainer = await LocalTrainer.load({ manifest, ...artifacts }, options)
  const { input, label } = manifest
  const count = 26
  const size = (shape: readonly number[]): number => shape.slice(1).reduce((all, each) => all * each, count)
  const { classes } = label
  const y =
    classes === undefined
      ? Float32Array.from(someNumbers(size(label.shape), 3))
      : Int32Array.from({ length: count }, (_, index) => index % classes)
  const parameters = new Float32Array(artifacts.initialParameters.buffer)
  const constants =
    manifest.constants.length > 0
      ? { reference: Float32Array.from(someNumbers(manifest.trainableCount, 7)) }
      : undefined
  try {
    return await trainer.trainEpochs({
      parameters,
      samples: { x: Float32Array.from(someNumbers(size(input.shape))), y, count },
      epochs: 2,
      learningRate: 0.05,
      seed: 5,
      ...(constants && { constants }),
    })
  } finally {
    await trainer.close()
  }
}
