import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { describe, expect, it, onTestFinished } from 'vitest'

import { compileTraining, LocalTrainer, readModel, type TrainingConfigurationInput } from '../../index.ts'
import { MLP, modelBytes, someNumbers, weight } from '../../testdata/models.ts'
import { LACKS_GPU_PROVIDER, shareGpu } from '../../testing/gpu.ts'
import { getGolden, buildTrainRequest, maxAbsoluteError, zooFile } from '../../testing/zoo.ts'

type Settings = Partial<TrainingConfigurationInput>

async function loadBoth(file: Uint8Array, configuration: TrainingConfigurationInput) {
  const folder = await mkdtemp(join(tmpdir(), 'gpu-'))
  const compiled = await compileTraining(readModel(file), { ...configuration, device: 'GPU' })
  const cpu = await LocalTrainer.load(compiled)
  const gpu = await LocalTrainer.loadOnGpu(compiled, folder)
  onTestFinished(async () => {
    await cpu.close()
    await gpu.close()
    await rm(folder, { recursive: true })
  })
  return { compiled, cpu, gpu, folder }
}

describe.skipIf(LACKS_GPU_PROVIDER)('GPU engine', () => {
  shareGpu()

  it.each<[string, Settings]>([
    ['torch/resnet-script.onnx', {}],
    ['torch/lstm-script.onnx', {}],
    ['torch/transformer-script.onnx', { adapters: { type: 'LoRA', rank: 2, baseWeights: 'Int8' } }],
  ])('matches CPU training and runs all operators except OneHot on the GPU: %s', async (file, settings) => {
    const golden = getGolden(file)
    const { compiled, cpu, gpu, folder } = await loadBoth(zooFile(file), {
      ...golden.configuration,
      ...settings,
    })
    const request = { ...buildTrainRequest(compiled, golden), epochs: 3, measureInitialLoss: true }
    const expected = await cpu.trainEpochs(request)
    const found = await gpu.trainEpochs(request)
    expect(maxAbsoluteError(found.epochLosses, expected.epochLosses)).toBeLessThan(2e-6)
    expect(found.initialLoss).toBeCloseTo(expected.initialLoss ?? NaN, 5)
    expect(gpu.operatorsOnCpu).toEqual(['OneHot'])
    expect(await readdir(folder)).toEqual([])
  })

  const wide = {
    ...MLP,
    initializers: { w1: weight(3, 512), b1: weight(512), w2: weight(512, 2), b2: weight(2) },
  }
  const samples = {
    x: Float32Array.from(someNumbers(300)),
    y: Int32Array.from({ length: 100 }, (_, at) => at % 2),
    count: 100,
  }

  it.each<Settings>([
    { optimizer: { type: 'Yogi' }, classWeights: [1, 3], gradientClipping: { type: 'Norm', maximum: 0.5 } },
    {
      optimizer: { type: 'SGD', momentum: 0.9 },
      objective: { type: 'Proximal', mu: 5 },
      memoryLimitBytes: 4_750_000,
    },
  ])('produces the same parameters as the CPU, even after an aborted run: %j', async (settings) => {
    const configuration = {
      loss: { type: 'SoftmaxCrossEntropy' },
      optimizer: { type: 'SGD' },
      batchSize: 64,
    } as const
    const { compiled, cpu, gpu } = await loadBoth(modelBytes(wide), { ...configuration, ...settings })
    expect(compiled.report.plan.microBatches > 1).toBe(settings.memoryLimitBytes !== undefined)
    const parameters = new Float32Array(compiled.initialParameters.buffer)
    const constants = settings.objective ? { reference: parameters } : {}
    const request = { parameters, samples, constants, epochs: 2, learningRate: 0.003, seed: 1 }
    const stop = new AbortController()
    const stopped = gpu.trainEpochs({
      ...request,
      signal: stop.signal,
      onProgress: () => stop.abort(new Error('enough')),
    })
    await expect(stopped).rejects.toThrow('enough')
    const expected = await cpu.trainEpochs(request)
    const found = await gpu.trainEpochs(request)
    expect(maxAbsoluteError([...expected.parameters], [...parameters])).toBeGreaterThan(1e-3)
    expect(maxAbsoluteError([...found.parameters], [...expected.parameters])).toBeLessThan(2e-6)
  })
})
