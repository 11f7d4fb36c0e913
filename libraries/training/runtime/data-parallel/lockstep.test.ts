/* Shards in lockstep must match unsharded training with BatchNormalization, and must not wait for a failed thread. */
import { readFileSync } from 'node:fs'

import { fromBinary, toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'
import { describe, expect, it } from 'vitest'

import { type CompiledModel, compileTraining } from '../../compiler/compile.ts'
import { appendLockstep, type LockstepPlan, readLockstep } from '../../compiler/lockstep/format.ts'
import type { TrainingConfigurationInput } from '../../configuration.ts'
import { int } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { readModel } from '../../onnx/read.ts'
import { filled, MLP, modelBytes, node, someNumbers, weight } from '../../testdata/models.ts'
import { LocalTrainer } from '../local-trainer.ts'
import type { TrainRequest } from '../requests.ts'

type Settings = Partial<TrainingConfigurationInput>

const zoo = (name: string): Uint8Array =>
  readFileSync(new URL(`../../zoo/torch/${name}.onnx`, import.meta.url))

/** An MLP with `extra` between its normalization and two Dropouts. */
function buildMlp(extra = node('Tanh', ['n'], 't')): Uint8Array {
  const statistics = { scale: filled(1, 4), shift: weight(4), mean: weight(4), variance: filled(1, 4) }
  return modelBytes({
    ...MLP,
    initializers: { ...MLP.initializers, ...statistics },
    nodes: [
      node('Gemm', ['x', 'w1', 'b1'], 'h'),
      node('BatchNormalization', ['h', ...Object.keys(statistics)], 'n'),
      extra,
      node('Dropout', ['t'], 'd'),
      node('Dropout', ['d'], 'e'),
      node('Gemm', ['e', 'w2', 'b2'], 'y'),
    ],
  })
}

async function compile(file: Uint8Array, settings: Settings = {}): Promise<CompiledModel> {
  return await compileTraining(readModel(file), {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD', momentum: 0.9 },
    batchSize: 8,
    threads: 2,
    update: 'Host',
    fasterForms: true,
    ...settings,
  })
}

/** With batches of 8, the last batch has 3 rows, which leaves the second shard only padding. */
function buildRequest({ manifest, initialParameters }: CompiledModel, count = 19): TrainRequest {
  const { input, label, trainableCount } = manifest
  const x = Float32Array.from(someNumbers(count * elementCount(input.shape.slice(1)), 2))
  const labels = { length: count * elementCount(label.shape.slice(1)) }
  const classes = Int32Array.from(labels, (_, index) => index % (label.classes ?? 2))
  const y = label.type === 'int32' ? classes : Float32Array.from(classes)
  return {
    parameters: new Float32Array(initialParameters.buffer),
    samples: { x, y, count },
    ...(manifest.constants.length > 0 && { constants: { reference: new Float32Array(trainableCount) } }),
    epochs: 1,
    learningRate: 0.01,
    seed: 1,
  }
}

async function withTrainer<T>(
  compiled: CompiledModel,
  use: (trainer: LocalTrainer) => Promise<T>,
  threadEntry?: URL,
): Promise<T> {
  const trainer = await LocalTrainer.load(compiled, threadEntry && { threadEntry })
  try {
    return await use(trainer)
  } finally {
    await trainer.close()
  }
}

/** Drops the lockstep step, which older pods do not read. */
function toUnsharded(compiled: CompiledModel): CompiledModel {
  const model = fromBinary(ModelProtoSchema, compiled.trainingStep, { readUnknownFields: false })
  return { ...compiled, trainingStep: toBinary(ModelProtoSchema, model) }
}

describe('training in lockstep', () => {
  it.each<[string, Uint8Array, Settings, number]>([
    ['a ResNet', zoo('resnet-script'), {}, 2],
    ['a MobileNet with uneven shards', zoo('mobilenet-script'), { batchSize: 7 }, 2],
    ['a U-Net', zoo('unet-script'), { loss: { type: 'MeanSquaredError' } }, 2],
    ['Dropout with more threads than shards', buildMlp(), { batchSize: 5, threads: 4 }, 3],
    ['shards of one row', buildMlp(), { batchSize: 2 }, 2],
    [
      'class weights and FedProx',
      buildMlp(),
      { classWeights: [1, 5], objective: { type: 'Proximal', mu: 0.5 } },
      2,
    ],
  ])('matches the unsharded parameters, statistics and loss of %s', async (_, file, settings, shards) => {
    const compiled = await compile(file, settings)
    expect([compiled.manifest.shards, compiled.report.shards]).toEqual([1, shards])
    const train = async (trainer: LocalTrainer) => await trainer.trainEpochs(buildRequest(compiled))
    const expected = await withTrainer(toUnsharded(compiled), train)
    const actual = await withTrainer(compiled, train)
    const errors = actual.parameters.map((value, index) =>
      Math.abs(value - (expected.parameters[index] ?? NaN)),
    )
    expect(Math.max(...errors)).toBeLessThan(2e-5)
    expect(actual.loss).toBeCloseTo(expected.loss, 5)
  })

  it('repeats its results bit for bit, also after an abort', async () => {
    const compiled = await compile(buildMlp(), { threads: 3 })
    const request = buildRequest(compiled)
    await withTrainer(compiled, async (trainer) => {
      const { parameters } = await trainer.trainEpochs(request)
      const controller = new AbortController()
      const onProgress = (): void => controller.abort(new Error('round closed'))
      const aborted = trainer.trainEpochs({ ...request, signal: controller.signal, onProgress })
      await expect(aborted).rejects.toThrow('round closed')
      expect((await trainer.trainEpochs(request)).parameters).toEqual(parameters)
    })
  })

  it.each([
    ['exits', 'process.exit(3)', 'shard worker exited with code 3'],
    ['throws', `parentPort.postMessage({ id, kind: 'failed', message: 'out of memory' })`, 'out of memory'],
  ])('fails instead of waiting if a worker %s during a step', async (_, action, message) => {
    const script = `import { parentPort } from 'node:worker_threads'
      parentPort.on('message', ({ id, kind }) => {
        if (kind === 'start') parentPort.postMessage({ id, kind: 'ready' })
        else if (kind === 'run') ${action}
        else parentPort.close()
      })`
    const compiled = await compile(buildMlp())
    const entry = new URL(`data:text/javascript,${encodeURIComponent(script)}`)
    const training = withTrainer(compiled, (trainer) => trainer.trainEpochs(buildRequest(compiled)), entry)
    await expect(training).rejects.toThrow(message)
  })

  it.each<[string, Uint8Array, Settings]>([
    ['the input is neither an image nor audio', buildMlp(), { fasterForms: undefined }],
    ['there is one thread', buildMlp(), { threads: 1 }],
    ['steps are short', buildMlp(), { update: undefined }],
    ['gradients are clipped', buildMlp(), { gradientClipping: { type: 'Norm', maximum: 1 } }],
    ['the shards exceed the memory limit', buildMlp(), { memoryLimitBytes: 20 * 2 ** 20 }],
    ['another operator mixes rows', buildMlp(node('Softmax', ['n'], 't', { axis: int(0) })), {}],
  ])('does not shard if %s', async (_, file, settings) => {
    const { trainingStep, report } = await compile(file, settings)
    expect([readLockstep(trainingStep), report.shards]).toEqual([undefined, 1])
  })

  it('ignores a plan of a newer version and rejects an invalid plan', () => {
    const read = (plan: object) =>
      readLockstep(appendLockstep(new Uint8Array(), { plan: plan as LockstepPlan, graph: new Uint8Array(1) }))
    expect(read({ version: 2 })).toBeUndefined()
    expect(() => read({ version: 1 })).toThrow('lockstep plan')
  })
})
