import { describe, expect, it } from 'vitest'

import {
  type CompiledModel,
  compilePersonalized,
  compileTraining,
  LocalTrainer,
  publishModel,
  readManifest,
  readModel,
  type TrainingConfigurationInput,
  type TrainRequest,
  type TrainResult,
} from '../../index.ts'
import { float, int, ints } from '../../graph/graph.ts'
import { MLP, modelBytes, type ModelParts, node, someNumbers, weight, x } from '../../testdata/models.ts'
import { getGolden, buildTrainRequest, maxAbsoluteError, zooFile } from '../../testing/zoo.ts'

type Settings = Partial<TrainingConfigurationInput>

const LORA = { type: 'LoRA', rank: 2, alpha: 3 } as const
const PLAIN = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'Adam' }, batchSize: 4 } as const

async function train(compiled: CompiledModel, request: TrainRequest): Promise<TrainResult> {
  const trainer = await LocalTrainer.load(compiled)
  const result = await trainer.trainEpochs(request)
  await trainer.close()
  return result
}

async function evaluateLoss(
  compiled: CompiledModel,
  samples: TrainRequest['samples'],
  given?: Float32Array,
): Promise<number> {
  const trainer = await LocalTrainer.load(compiled)
  const parameters = given ?? new Float32Array(compiled.initialParameters.buffer)
  const { metrics } = await trainer.evaluate({ parameters, samples })
  await trainer.close()
  return metrics.loss ?? NaN
}

/** Returns the adapted model's loss before and after training, and the loss of the original and published files. */
async function roundTrip(
  file: Uint8Array,
  configuration: TrainingConfigurationInput,
  makeRequest: (compiled: CompiledModel) => TrainRequest,
) {
  const compiled = await compileTraining(readModel(file), { ...configuration, adapters: LORA })
  const request = { ...makeRequest(compiled), epochs: 8, learningRate: 0.01 }
  const { parameters } = await train(compiled, request)
  const manifest = readManifest(JSON.parse(JSON.stringify(compiled.manifest)))
  const published = await publishModel(file, manifest, new Uint8Array(parameters.buffer))
  const evaluateFile = async (bytes: Uint8Array) =>
    evaluateLoss(await compileTraining(readModel(bytes), configuration), request.samples)
  return {
    before: await evaluateLoss(compiled, request.samples),
    after: await evaluateLoss(compiled, request.samples, parameters),
    given: await evaluateFile(file),
    published: await evaluateFile(published),
  }
}

function sampleRequest({ manifest, initialParameters }: CompiledModel): TrainRequest {
  const numbers = ({ shape }: { shape: number[] }, seed: number) =>
    Float32Array.from(
      someNumbers(
        shape.reduce((all, size) => all * size),
        seed,
      ),
    )
  const samples = { x: numbers(manifest.input, 2), y: numbers(manifest.label, 3), count: manifest.batchSize }
  return {
    parameters: new Float32Array(initialParameters.buffer),
    samples,
    epochs: 3,
    learningRate: 0.01,
    seed: 1,
  }
}

const LAYERS: Record<string, ModelParts> = {
  'a Gemm with all its attributes': {
    nodes: [
      node('Transpose', ['x'], 't'),
      node('Gemm', ['t', 'w', 'b'], 'y', {
        transA: int(1),
        transB: int(1),
        alpha: float(0.5),
        beta: float(2),
      }),
    ],
    initializers: { w: weight(5, 3), b: weight(5) },
  },
  'a square weight read through a Transpose': {
    nodes: [node('Transpose', ['w'], 't'), node('MatMul', ['x', 't'], 'y')],
    initializers: { w: weight(3, 3) },
  },
  'a weight that is used twice': {
    nodes: [node('MatMul', ['x', 'w'], 'h'), node('MatMul', ['h', 'w'], 'y')],
    initializers: { w: weight(3, 3) },
  },
  'a weight that is tied to its transpose': {
    nodes: [node('MatMul', ['x', 'w'], 'h'), node('Gemm', ['h', 'w'], 'y', { transB: int(1) })],
    initializers: { w: weight(3, 5) },
  },
  'a weight used as the left operand': {
    nodes: [node('MatMul', ['w', 'x'], 'y')],
    initializers: { w: weight(5, 3) },
    inputs: [x('batch', 3, 2)],
  },
  'a 1×1 Conv with strides and padding': {
    nodes: [node('Conv', ['x', 'w', 'b'], 'y', { strides: ints([2, 2]), pads: ints([1, 0, 1, 0]) })],
    initializers: { w: weight(5, 3, 1, 1), b: weight(5) },
    inputs: [x('batch', 3, 4, 4)],
  },
  'a grouped 1×1 Conv': {
    nodes: [node('Conv', ['x', 'w'], 'y', { group: int(2) })],
    initializers: { w: weight(6, 2, 1) },
    inputs: [x('batch', 4, 3)],
  },
}

const EXPORTS = [
  'torch/tokens-script.onnx',
  'torch/tokens-dynamo.onnx',
  'torch/transformer-attention.onnx',
  'torch/shared-merged.onnx',
  'torch/mobilenet-script.onnx',
  'torch/lstm-fixed.onnx',
  'tensorflow/transformer.onnx',
  'paddle/transformer.onnx',
]

describe('adapter round trip', () => {
  it.each([...Object.keys(LAYERS), ...EXPORTS])(
    'publishes the adapter-trained model for %s',
    async (name) => {
      const parts = LAYERS[name]
      const { before, after, given, published } = await (parts
        ? roundTrip(modelBytes(parts), PLAIN, sampleRequest)
        : roundTrip(
            zooFile(name),
            { ...getGolden(name).configuration, optimizer: { type: 'Adam' } },
            (compiled) => buildTrainRequest(compiled, getGolden(name)),
          ))
      expect(before / given).toBeCloseTo(1, 5)
      expect(after / before).toBeLessThan(0.999)
      expect(published / after).toBeCloseTo(1, 5)
    },
  )
})

describe('adapter configuration', () => {
  const compile = async (settings: Settings, parts = MLP) =>
    compileTraining(readModel(modelBytes(parts)), { ...PLAIN, ...settings })

  it('changes only the adapters and the alsoTrain parameters during training and publishing', async () => {
    const compiled = await compile({ adapters: { ...LORA, targets: ['w1'], alsoTrain: ['b2'] } })
    expect(compiled.manifest.parameters.map(({ name, shape }) => [name, shape])).toEqual([
      ['w1.lora_A', [2, 3]],
      ['w1.lora_B', [4, 2]],
      ['b2', [2]],
    ])
    const { parameters } = await train(compiled, sampleRequest(compiled))
    const given = readModel(modelBytes(MLP))
    const next = readModel(
      await publishModel(modelBytes(MLP), compiled.manifest, new Uint8Array(parameters.buffer)),
    )
    const changed = [...next.initializers].filter(
      ([name, { data }]) => data.join() !== given.initializers.get(name)?.data.join(),
    )
    expect(changed.map(([name]) => name)).toEqual(['w1', 'b2'])
    expect(next.nodes).toEqual(given.nodes)
  })

  it('initializes adapters deterministically from the seed', async () => {
    const start = async (seed: number) => (await compile({ adapters: { ...LORA, seed } })).initialParameters
    expect(await start(1)).toEqual(await start(1))
    expect(await start(1)).not.toEqual(await start(2))
  })

  it('allows adapter matrices to be local parameters', async () => {
    const local = { type: 'LocalParameters' as const, names: ['*.lora_B'] }
    const { shared } = await compilePersonalized(
      readModel(modelBytes(MLP)),
      { ...PLAIN, adapters: LORA },
      local,
    )
    expect(shared.manifest.parameters.filter((each) => each.local).map(({ name }) => name)).toEqual([
      'w1.lora_B',
      'w2.lora_B',
    ])
  })

  const NAMED = {
    nodes: [node('MatMul', ['x', 'a.query.weight'], 'y')],
    initializers: { 'a.query.weight': weight(3, 3) },
  }
  it.each<[Settings, ModelParts, string]>([
    [
      { adapters: { ...LORA, targets: ['b1'] } },
      MLP,
      'adapters.targets: "b1" matches no weight of a MatMul, Gemm or 1×1 Conv; choose among "w1", "w2"',
    ],
    [{ adapters: { ...LORA, targets: ['query'] } }, NAMED, 'write "*.query.*"'],
    [{ adapters: { ...LORA, alsoTrain: ['head'] } }, MLP, 'adapters.alsoTrain: "head" matches no parameter'],
    [{ adapters: { ...LORA, alsoTrain: ['*'] } }, MLP, 'train it without adapters'],
    [{ adapters: LORA, frozen: ['w1'] }, MLP, 'leave frozen out'],
  ])('suggests a remedy when it rejects %j', async (settings, parts, message) => {
    await expect(compile(settings, parts)).rejects.toThrow(message)
  })
})

describe.each(['Float32', 'Int8'] as const)('base weights stored as %s', (baseWeights) => {
  const file = 'torch/tokens-script.onnx'
  const golden = getGolden(file)
  const compile = async (settings: Settings = {}) =>
    compileTraining(readModel(zooFile(file)), {
      ...golden.configuration,
      adapters: { ...LORA, baseWeights },
      ...settings,
    })
  const losses = async (compiled: CompiledModel) =>
    (await train(compiled, { ...buildTrainRequest(compiled, golden), epochs: 5 })).epochLosses

  it('yields nearly the same losses as exact base weights', async () => {
    const difference = maxAbsoluteError(
      await losses(await compile()),
      await losses(await compile({ adapters: LORA })),
    )
    expect(difference).toBeLessThan(5e-3)
    expect(difference > 0).toBe(baseWeights === 'Int8')
  })

  it('yields the same losses when the batch is sharded across threads', async () => {
    const divided = await compile({ threads: 2, update: 'Host' })
    expect(divided.manifest.shards).toBe(2)
    expect(maxAbsoluteError(await losses(divided), await losses(await compile()))).toBeLessThan(2e-6)
  })

  it('keeps the base weights out of the graphs when training with micro-batches', async () => {
    const wide = {
      ...MLP,
      initializers: { w1: weight(3, 4096), b1: weight(4096), w2: weight(4096, 16), b2: weight(16) },
    }
    const within = async (settings: Settings) =>
      compileTraining(readModel(modelBytes(wide)), {
        ...PLAIN,
        batchSize: 128,
        adapters: { ...LORA, baseWeights },
        ...settings,
      })
    const free = await within({})
    const limited = await within({ memoryLimitBytes: 8 * 2 ** 20 })
    expect(limited.report.plan.microBatches).toBeGreaterThan(1)
    expect(
      (await train(limited, sampleRequest(free))).loss / (await train(free, sampleRequest(free))).loss,
    ).toBeCloseTo(1, 3)
    expect(free.base?.length).toBe(baseWeights === 'Int8' ? 110_720 : 327_744)
    expect(free.trainingStep.length + free.evaluation.length).toBeLessThan(30_000)
  })

  it('rejects a truncated base weights file', async () => {
    const compiled = await compile()
    await expect(LocalTrainer.load({ ...compiled, base: new Uint8Array(4) })).rejects.toThrow(
      'base has 4 bytes, expected',
    )
  })
})
