/* Multi-threaded training must match single-threaded training, up to float32 summation order. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'

import { describe, expect, it } from 'vitest'

import { compileTraining } from '../../compiler/compile.ts'
import type { TrainingConfigurationInput } from '../../configuration.ts'
import { TrainingDiverged } from '../../errors.ts'
import { readManifest } from '../../manifest.ts'
import { readModel } from '../../onnx/read.ts'
import type { TrainRequest } from '../requests.ts'
import type { TrainerOptions } from '../cpu-engine.ts'
import { LocalTrainer } from '../local-trainer.ts'
import { MLP, modelBytes, type ModelParts, node, someNumbers, weight, x } from '../../testdata/models.ts'
import { ShardPool } from './shard-pool.ts'

const GIVEN: TrainingConfigurationInput = {
  loss: { type: 'MeanSquaredError' },
  optimizer: { type: 'SGD', momentum: 0.9 },
  batchSize: 8,
  update: 'Host',
}

const WITH_DROPOUT: ModelParts = {
  ...MLP,
  nodes: [
    node('Gemm', ['x', 'w1', 'b1'], 'h'),
    node('Dropout', ['h'], 'd'),
    node('Gemm', ['d', 'w2', 'b2'], 'y'),
  ],
}

/** Two batches of 8 rows and one of 3. With four shards, the last batch leaves one shard without rows. */
const COUNT = 19

interface Given extends Partial<TrainingConfigurationInput> {
  request?: Partial<TrainRequest>
  options?: TrainerOptions
}

async function trainModel(file: Uint8Array, { request = {}, options = {}, ...more }: Given) {
  const compiled = await compileTraining(readModel(file), { ...GIVEN, ...more })
  const { manifest } = compiled
  const trainer = await LocalTrainer.load(compiled, options)
  const size = (shape: readonly number[]): number => shape.slice(1).reduce((all, each) => all * each, COUNT)
  const y = someNumbers(size(manifest.label.shape), 3)
  try {
    const result = await trainer.trainEpochs({
      parameters: new Float32Array(compiled.initialParameters.buffer),
      samples: {
        x: Float32Array.from(someNumbers(size(manifest.input.shape), 2)),
        y:
          manifest.label.type === 'int32'
            ? Int32Array.from(y, (_, index) => index % (manifest.label.classes ?? 1))
            : Float32Array.from(y),
        count: COUNT,
      },
      epochs: 2,
      learningRate: 0.01,
      seed: 1,
      ...request,
    })
    return { manifest, ...result, parameters: result.parameters.slice() }
  } finally {
    await trainer.close()
  }
}

const zoo = (name: string): Uint8Array =>
  readFileSync(new URL(`../../zoo/torch/${name}.onnx`, import.meta.url))
const classes = { loss: { type: 'SoftmaxCrossEntropy' } } as const

const SUBJECTS: { name: string; file: Uint8Array; given?: Given }[] = [
  { name: 'a dense network', file: modelBytes(MLP) },
  { name: 'a dense network with Adam', file: modelBytes(MLP), given: { optimizer: { type: 'Adam' } } },
  {
    name: 'a proximal term',
    file: modelBytes(MLP),
    given: {
      objective: { type: 'Proximal', mu: 0.5 },
      request: { constants: { reference: Float32Array.from(someNumbers(26, 7)) } },
    },
  },
  { name: 'a frozen parameter', file: modelBytes(MLP), given: { frozen: ['w1'] } },
  {
    name: 'frozen statistics',
    file: zoo('mobilenet-script'),
    given: { ...classes, frozen: ['*.running_*'] },
  },
  ...['cnn-script', 'lstm-script', 'tcn-script', 'transformer-script'].map((name) => ({
    name: `zoo model ${name}`,
    file: zoo(name),
    given: classes,
  })),
]

describe('data-parallel training', () => {
  it.each(SUBJECTS)('matches single-threaded training for $name', async ({ file, given }) => {
    const want = await trainModel(file, { ...given })
    expect(want.manifest).toMatchObject({ threads: 1, shards: 1 })
    for (const threads of [2, 4]) {
      const got = await trainModel(file, { ...given, threads })
      expect(got.manifest).toMatchObject({ threads, shards: threads, batchSize: 8, update: 'Host' })
      expect(got).toMatchObject({ samples: COUNT, steps: want.steps })
      expect(got.parameters).not.toEqual(new Float32Array(got.parameters.length))
      const differences = got.parameters.map((value, index) => Math.abs(value - want.parameters[index]!))
      expect(Math.max(...differences)).toBeLessThan(5e-6)
      for (const [epoch, loss] of got.epochLosses.entries())
        expect(loss).toBeCloseTo(want.epochLosses[epoch]!, 5)
    }
  })

  it('is reproducible for a given seed, including Dropout', async () => {
    const file = modelBytes(WITH_DROPOUT)
    const want = await trainModel(file, { threads: 3 })
    expect(await trainModel(file, { threads: 3 })).toEqual(want)
    const other = await trainModel(file, { threads: 3, request: { seed: 2 } })
    expect(other.parameters).not.toEqual(want.parameters)
  })

  it('uses a different Dropout mask for each shard', async () => {
    // The samples are identical, so the shards differ only in their Dropout masks.
    const samples = { x: new Float32Array(6).fill(1), y: new Float32Array(4), count: 2 }
    const given = { threads: 2, batchSize: 2, request: { samples, epochs: 1 } }
    const losses = await Promise.all(
      [1, 2, 3, 4].map(
        async (seed) =>
          (await trainModel(modelBytes(WITH_DROPOUT), { ...given, request: { ...given.request, seed } }))
            .loss,
      ),
    )
    const alone = await Promise.all(
      [1, 2, 3, 4].map(async (seed) => {
        const one = { ...samples, x: samples.x.slice(0, 3), y: samples.y.slice(0, 2), count: 1 }
        const request = { samples: one, epochs: 1, seed }
        return (await trainModel(modelBytes(WITH_DROPOUT), { batchSize: 1, request })).loss
      }),
    )
    // With identical masks, each loss would equal the loss of the first shard alone.
    expect(losses).not.toEqual(alone)
  })

  it('remains usable after an aborted run and after a diverged run', async () => {
    const compiled = await compileTraining(readModel(modelBytes(MLP)), { ...GIVEN, threads: 2 })
    const trainer = await LocalTrainer.load(compiled)
    const parameters = new Float32Array(compiled.initialParameters.buffer)
    const samples = { x: Float32Array.from(someNumbers(24)), y: new Float32Array(16), count: 8 }
    const request = { parameters, samples, epochs: 1, learningRate: 0.01, seed: 1 }
    const want = (await trainer.trainEpochs(request)).parameters.slice()
    const signal = AbortSignal.abort(new Error('enough'))
    await expect(trainer.trainEpochs({ ...request, signal })).rejects.toThrow('enough')
    const diverging = { ...request, learningRate: 3e38, epochs: 3 }
    await expect(trainer.trainEpochs(diverging)).rejects.toThrow(TrainingDiverged)
    const single = { ...request, samples: { x: samples.x.slice(0, 3), y: new Float32Array(2), count: 1 } }
    expect((await trainer.trainEpochs(single)).parameters.some(Number.isNaN)).toBe(false)
    expect((await trainer.trainEpochs(request)).parameters).toEqual(want)
    await trainer.close()
  })

  it('rejects constants that the objective does not use', async () => {
    const constants = { serverControl: new Float32Array(26) }
    await expect(trainModel(modelBytes(MLP), { threads: 2, request: { constants } })).rejects.toThrow(
      'constants.serverControl was given, but objective Plain does not use it',
    )
  })
})

describe('sharding in the compiler', () => {
  const WIDE: ModelParts = {
    inputs: [x('batch', 512)],
    nodes: [node('MatMul', ['x', 'w'], 'h'), node('Tanh', ['h'], 'k'), node('MatMul', ['k', 'v'], 'y')],
    initializers: { w: weight(512, 512), v: weight(512, 2) },
  }
  const LONG = { loss: GIVEN.loss, optimizer: GIVEN.optimizer, batchSize: 256, threads: 2 }

  it('includes all threads in the memory estimate when it shards an expensive step', async () => {
    const model = readModel(modelBytes(WIDE))
    const { manifest, report } = await compileTraining(model, LONG)
    expect(manifest).toMatchObject({ threads: 2, shards: 2, batchSize: 256, stepsPerCall: 1 })
    expect(manifest.input.shape).toEqual([128, 512])
    expect(report).toMatchObject({ threads: 2, shards: 2, batchSize: 256, evaluationBatchSize: 256 })
    const alone = await compileTraining(model, { ...LONG, threads: 1 })
    expect(report.memory.peak).toBeGreaterThan(alone.report.memory.peak)
  })

  it('does not shard if the threads would exceed the memory limit', async () => {
    const model = readModel(modelBytes(WIDE))
    const alone = await compileTraining(model, { ...LONG, threads: 1 })
    const memoryLimitBytes = alone.report.memory.peak
    const { manifest } = await compileTraining(model, { ...LONG, memoryLimitBytes })
    expect(manifest).toMatchObject({ threads: 2, shards: 1 })
  })

  it('keeps an unsharded graph for older pods if BatchNormalization updates its statistics', async () => {
    const cnn = readModel(readFileSync(new URL('../../testdata/cnn.onnx', import.meta.url)))
    const { manifest } = await compileTraining(cnn, { ...GIVEN, ...classes, threads: 2 })
    expect(manifest).toMatchObject({ threads: 2, shards: 1 })
  })

  it('rejects a graph descriptor that combines shards with in-graph updates', async () => {
    const { manifest } = await compileTraining(readModel(modelBytes(MLP)), { ...GIVEN, update: 'Graph' })
    expect(() => readManifest({ ...manifest, shards: 2 })).toThrow(
      'shards is 2 and update Graph; several shards go with update Host',
    )
  })
})

describe('shard worker failures', () => {
  const entry = (text: string): TrainerOptions => ({
    threadEntry: new URL(`data:text/javascript,${encodeURIComponent(text)}`),
  })
  /** A worker that starts normally and runs `body` for every later `request`. */
  const script = (body: string): string => `import { parentPort } from 'node:worker_threads'
    parentPort.on('message', (request) => {
      if (request.kind === 'start') return parentPort.postMessage({ id: request.id, kind: 'ready' })
      ${body}
    })`
  const file = modelBytes(MLP)

  it('fails training if a worker exits during startup', async () => {
    await expect(trainModel(file, { threads: 2, options: entry('') })).rejects.toThrow(
      'shard worker exited with code 0',
    )
  })

  it('fails training if a worker exits during a step', async () => {
    const text = script('process.exit(3)')
    await expect(trainModel(file, { threads: 2, options: entry(text) })).rejects.toThrow(
      'shard worker exited with code 3',
    )
  })

  it('closes the started workers if a shard fails to load its graph', async () => {
    const { manifest } = await compileTraining(readModel(file), { ...GIVEN, threads: 2 })
    const text = script(`const channel = new BroadcastChannel('shards')
      channel.postMessage(request)
      channel.close()
      parentPort.close()`)
    const channel = new BroadcastChannel('shards')
    const received = once(channel, 'message') as Promise<[{ data: string }]>
    await expect(
      ShardPool.start(new Uint8Array(8), manifest, new Uint8Array(), entry(text).threadEntry),
    ).rejects.toThrow('model')
    const [{ data }] = await received
    expect(data).toBe('close')
    channel.close()
    await expect(ShardPool.start(new Uint8Array(8), manifest, new Uint8Array())).rejects.toThrow('model')
  })

  it("fails training if a worker's graph throws", async () => {
    const text = script(`if (request === 'close') parentPort.close()
      else parentPort.postMessage({ id: request.id, kind: 'failed', message: 'no such operator' })`)
    await expect(trainModel(file, { threads: 2, options: entry(text) })).rejects.toThrow('no such operator')
  })
})
