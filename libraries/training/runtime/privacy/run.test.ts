// The properties of DP-SGD that the guarantee rests on. opacus-parity.test.ts checks the arithmetic.
import { readFileSync } from 'node:fs'

import { describe, expect, it, vi } from 'vitest'

import { buildImageModel, CLASSES } from '../../compiler/backbone/testing/models.ts'
import { compileTraining } from '../../compiler/compile.ts'
import type { TrainingConfigurationInput } from '../../configuration.ts'
import { elementCount } from '../../manifest.ts'
import { type Model, readModel } from '../../onnx/read.ts'
import { someNumbers } from '../../testdata/models.ts'
import { scriptFullBatches, scriptSteps } from '../../testing/scripted-steps.ts'
import { LocalTrainer } from '../local-trainer.ts'
import type { TrainRequest } from '../requests.ts'
import { type SampleSource, toSource } from '../sample-source.ts'

const load = (name: string): Model =>
  readModel(readFileSync(new URL(`../../testdata/${name}`, import.meta.url)))
const MLP = load('mlp.onnx')
const CNN = load('cnn.onnx')
const IMAGES = readModel(buildImageModel())
const COUNT = 8
const LOOSE = { clippingNorm: 1e6, noiseMultiplier: 1 }

type Settings = Partial<TrainingConfigurationInput>

async function compile(model: Model, settings: Settings) {
  const base = {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD' },
    batchSize: COUNT,
  } as const
  return await compileTraining(model, { ...base, ...settings })
}

/** Returns the change of the parameters. The samples are streamed. */
async function train(model: Model, settings: Settings, request: Partial<TrainRequest>) {
  const compiled = await compile(model, settings)
  const { input, constants, trainableCount } = compiled.manifest
  const x = Float32Array.from(someNumbers(COUNT * elementCount(input.shape.slice(1))))
  const y = Int32Array.from({ length: COUNT }, (_, row) => row % Math.min(3, CLASSES))
  const samples: SampleSource = { count: COUNT, fill: toSource({ x, y, count: COUNT }).fill }
  const start = new Float32Array(compiled.initialParameters.buffer)
  const vectors = constants.map(
    ({ role }) =>
      [role, Float32Array.from(someNumbers(trainableCount, role.length + role.charCodeAt(0)))] as const,
  )
  const trainer = await LocalTrainer.load(compiled)
  try {
    const given = {
      parameters: start,
      samples,
      epochs: 2,
      learningRate: 0.1,
      seed: 1,
      constants: Object.fromEntries(vectors),
    }
    const result = await trainer.trainEpochs({ ...given, ...request })
    return { ...result, change: result.parameters.map((value, i) => value - start[i]!) }
  } finally {
    await trainer.close()
  }
}

describe('DP-SGD', () => {
  it.each<{ name: string; model?: Model; settings: Settings }>([
    { name: 'SCAFFOLD', settings: { objective: { type: 'Scaffold' } } },
    { name: 'FedDyn', settings: { objective: { type: 'FedDyn', alpha: 0.3 } } },
    { name: 'clipping by value', settings: { gradientClipping: { type: 'Value', maximum: 0.01 } } },
    { name: 'two threads', settings: { threads: 2 } },
    { name: 'a frozen backbone', model: IMAGES, settings: { frozen: ['backbone.*'] } },
    { name: 'adapters', model: IMAGES, settings: { adapters: { type: 'LoRA', rank: 2 } } },
  ])('equals plain training without clipping and noise: $name', async ({ model = MLP, settings }) => {
    const want = await train(model, settings, {})
    const got = await train(model, { ...settings, privacy: LOOSE }, { privacy: scriptFullBatches(COUNT, 2) })
    expect(Math.hypot(...want.change)).toBeGreaterThan(1e-3)
    expect(Math.hypot(...got.change.map((value, i) => value - want.change[i]!))).toBeLessThan(1e-5)
  })

  it('lets one row move the sum by the clipping norm, whatever its class weight', async () => {
    const settings = { privacy: { clippingNorm: 0.5, noiseMultiplier: 1 }, classWeights: [1, 1, 1000] }
    const { change } = await train(MLP, settings, { privacy: scriptSteps([[2]]), learningRate: COUNT })
    expect(Math.hypot(...change)).toBeCloseTo(0.5, 5)
  })

  it('measures unclipped gradient norms only if asked to', async () => {
    const weighted = { classWeights: [1, 1, 7] }
    const settings = { ...weighted, privacy: { clippingNorm: 0.01, noiseMultiplier: 1 } }
    const whole = await train(
      MLP,
      { ...weighted, privacy: LOOSE },
      { privacy: scriptSteps([[2]]), learningRate: COUNT },
    )
    const privacy = scriptSteps([[], [2]], { steps: 1, measuresNorms: true })
    expect((await train(MLP, settings, { privacy })).gradientNorms).toEqual([
      expect.closeTo(Math.hypot(...whole.change), 3),
    ])
    expect(whole).not.toHaveProperty('gradientNorms')
  })

  it.each([NaN, 3e38])('treats a row with the value %d like a row that was not sampled', async (value) => {
    const model = load('regression.onnx')
    const settings = {
      loss: { type: 'MeanSquaredError' },
      privacy: { clippingNorm: 1, noiseMultiplier: 1 },
    } as const
    const [x, y] = [4, 2].map((width) => Float32Array.from(someNumbers(COUNT * width))) as [
      Float32Array,
      Float32Array,
    ]
    x[4] = y[2] = value
    const samples = {
      count: COUNT,
      fill: toSource({ x, y: y.map((label) => label || 0), count: COUNT }).fill,
    }
    const without = await train(model, settings, { samples, privacy: scriptSteps([[0, 2]]) })
    expect(await train(model, settings, { samples, privacy: scriptSteps([[0, 1, 2]]) })).toEqual(without)
    expect(Math.hypot(...without.change)).toBeGreaterThan(0)
  })

  it('samples at batchSize / rows, adds noise to an empty batch too, and reports no loss', async () => {
    const sampleBatch = vi.fn(() => new Uint32Array())
    const losses: number[] = []
    const privacy = scriptSteps([[], []], { sampleBatch, addNoise: (sum) => sum.fill(1) })
    const request: Partial<TrainRequest> = { privacy, onProgress: ({ loss }) => losses.push(loss) }
    const result = await train(MLP, { privacy: LOOSE, batchSize: 2 }, request)
    expect(sampleBatch.mock.calls).toEqual([
      [COUNT, 0.25],
      [COUNT, 0.25],
    ])
    for (const value of result.change) expect(value).toBeCloseTo((-2 * 0.1) / 2, 6)
    expect({ ...result, losses }).toMatchObject({
      loss: 0,
      epochLosses: [],
      losses: [0, 0],
      steps: 2,
      samples: COUNT,
    })
  })

  it.each([
    { settings: { privacy: LOOSE }, request: {}, want: 'privacy is missing' },
    { settings: {}, request: { privacy: scriptSteps([]) }, want: 'compiled without it' },
    {
      settings: { privacy: LOOSE },
      request: { privacy: scriptSteps([]), measureInitialLoss: true },
      want: 'reveals no loss',
    },
  ])('rejects a request: $want', async ({ settings, request, want }) => {
    await expect(train(MLP, settings, request)).rejects.toThrow(want)
  })

  it.each<{ settings: Settings; want: RegExp }>([
    {
      settings: {},
      want: /running statistics that learn from the data: "1.running_mean", .*frozenParameters/,
    },
    { settings: { device: 'Auto' }, want: /device is Auto, but DP-SGD .* needs CPU/ },
    { settings: { update: 'Graph' }, want: /update is Graph/ },
    { settings: { evaluationBatchSize: 8 }, want: /evaluationBatchSize is 8/ },
    { settings: { privacy: { clippingNorm: 0, noiseMultiplier: 1 } }, want: /privacy.clippingNorm/ },
    { settings: { privacy: { clippingNorm: 1, noiseMultiplier: -1 } }, want: /privacy.noiseMultiplier/ },
  ])('rejects a compilation: $want', async ({ settings, want }) => {
    await expect(compile(CNN, { privacy: LOOSE, ...settings })).rejects.toThrow(want)
  })
})
