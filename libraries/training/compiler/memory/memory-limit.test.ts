/* Checks that all memory plans give the same results and that training stays below the memory limit. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'

import { describe, expect, it } from 'vitest'

import { compileTraining, type CompiledModel } from '../compile.ts'
import { readConfiguration, type TrainingConfigurationInput } from '../../configuration.ts'
import { discover } from '../frontend/discover.ts'
import { exposeLogits } from '../frontend/head.ts'
import { type MemoryPlan, UNLIMITED } from './plan.ts'
import { readModel } from '../../onnx/read.ts'
import { prepareModel } from '../frontend/prepare.ts'
import { LocalTrainer } from '../../runtime/local-trainer.ts'
import { modelBytes, node, someNumbers, weight, x } from '../../testdata/models.ts'
import { compileStep } from '../step/training-step.ts'

const SINGLE: MemoryPlan = { ...UNLIMITED, singleStep: true }

interface Subject {
  name: string
  file: Uint8Array
  configuration: Partial<TrainingConfigurationInput>
  classes?: number
}

const SUBJECTS: Subject[] = [
  { name: 'a chain of dense layers', file: chain({ width: 8, layers: 6 }), configuration: {} },
  {
    name: 'a CNN with Dropout and frozen statistics',
    file: readFileSync(new URL('../../testdata/cnn.onnx', import.meta.url)),
    configuration: { frozen: ['*.running_*'], optimizer: { type: 'Adam' } },
    classes: 4,
  },
  ...[
    'resnet-script',
    'mobilenet-script',
    'unet-script',
    'transformer-script',
    'bilstm-script',
    'tcn-script',
  ].map((name) => ({
    name: `zoo model ${name}`,
    file: readFileSync(new URL(`../../zoo/torch/${name}.onnx`, import.meta.url)),
    configuration: {},
  })),
]

/** x [batch, width] → Gemm → Tanh → … → y [batch, width] */
function chain({ width, layers }: { width: number; layers: number }): Uint8Array {
  const names = Array.from({ length: layers }, (_, index) => `w${index}`)
  return modelBytes({
    inputs: [x('batch', width)],
    nodes: names.flatMap((name, index) => [
      node('MatMul', [index === 0 ? 'x' : `t${index - 1}`, name], `h${index}`),
      node('Tanh', [`h${index}`], index === layers - 1 ? 'y' : `t${index}`),
    ]),
    initializers: Object.fromEntries(names.map((name) => [name, weight(width, width)])),
  })
}

/** Every plan replaces only the step of this compilation. */
const compilations = new Map<Uint8Array, CompiledModel>()

/** Returns undefined if the plan does not apply to the model. */
async function trainWithPlan(plan: MemoryPlan, { file, configuration, classes }: Subject) {
  const given: TrainingConfigurationInput = {
    loss: classes === undefined ? { type: 'MeanSquaredError' } : { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD', momentum: 0.9 },
    batchSize: 4,
    ...configuration,
  }
  const model = readModel(file)
  const compiled = compilations.get(file) ?? (await compileTraining(model, given))
  compilations.set(file, compiled)
  const settings = readConfiguration(given)
  const whole = prepareModel(model, settings.frozen)
  const discovered = await discover(whole, 4)
  const step = await compileStep(
    exposeLogits(whole, settings.loss, discovered).prepared,
    discovered,
    settings,
    plan,
  )
  if (!step) return undefined
  const { evaluation, manifest: original, initialParameters } = compiled
  const manifest = { ...original, ...step.interface }
  const trainer = await LocalTrainer.load({ trainingStep: step.bytes, evaluation, manifest })
  const sizes = [manifest.input.shape, manifest.label.shape].map((shape) =>
    shape.slice(1).reduce((product, size) => product * size, 10),
  )
  const y = someNumbers(sizes[1]!, 3)
  // Two full batches and one partial batch.
  const result = await trainer.trainEpochs({
    parameters: new Float32Array(initialParameters.buffer).slice(),
    samples: {
      x: Float32Array.from(someNumbers(sizes[0]!, 2)),
      y: classes === undefined ? Float32Array.from(y) : Int32Array.from(y, (_, index) => index % classes),
      count: 10,
    },
    epochs: 1,
    learningRate: 0.01,
    seed: 1,
  })
  await trainer.close()
  return { ...result, recomputedNodes: step.recomputedNodes }
}

describe('memory plans', () => {
  it.each(SUBJECTS)('gives bit-identical results with activation recomputation: $name', async (subject) => {
    const want = await trainWithPlan(SINGLE, subject)
    const again = await Promise.all([2, 3].map((segments) => trainWithPlan({ ...SINGLE, segments }, subject)))
    expect(again.some((each) => (each?.recomputedNodes ?? 0) > 0)).toBe(true)
    for (const each of again) {
      if (!each) continue
      expect(each.epochLosses).toEqual(want!.epochLosses)
      expect(each.parameters).toEqual(want!.parameters)
    }
  })

  it.each(SUBJECTS.filter(({ name }) => !/resnet|mobilenet|unet/.test(name)))(
    'micro-batching changes the results by at most 2e-6: $name',
    async (subject) => {
      const want = await trainWithPlan(SINGLE, subject)
      for (const plan of [{ microBatches: 2 }, { microBatches: 4 }, { microBatches: 2, segments: 2 }]) {
        const got = await trainWithPlan({ ...SINGLE, ...plan }, subject)
        const worst = Math.max(
          ...got!.parameters.map((value, index) => Math.abs(value - want!.parameters[index]!)),
        )
        expect(worst).toBeLessThan(2e-6)
        expect(got!.loss).toBeCloseTo(want!.loss, 5)
      }
    },
  )
})

const CHAIN: TrainingConfigurationInput = {
  loss: { type: 'MeanSquaredError' },
  optimizer: { type: 'SGD' },
  batchSize: 4096,
}

describe('memory limit', () => {
  const wide = readModel(chain({ width: 128, layers: 12 }))

  it('selects and reports the first plan that fits', async () => {
    const { report: free } = await compileTraining(wide, CHAIN)
    expect(free.plan).toEqual({ microBatches: 1, segments: 1, recomputedNodes: 0 })
    const limits = [1.1, 0.7, 0.35].map((share) => Math.floor(share * free.memory.peak))
    const reports = await Promise.all(
      limits.map(
        async (memoryLimitBytes) => (await compileTraining(wide, { ...CHAIN, memoryLimitBytes })).report,
      ),
    )
    expect(reports.map(({ plan }) => [plan.segments > 1, plan.microBatches > 1])).toEqual([
      [false, false],
      [true, false],
      [false, true],
    ])
    expect(reports.map(({ memory, plan }) => memory.peak <= plan.memoryLimitBytes!)).toEqual([
      true,
      true,
      true,
    ])
  })

  it('reports the minimum memory needed if no plan meets the limit', async () => {
    await expect(
      compileTraining(wide, { ...CHAIN, batchSize: 8, memoryLimitBytes: 1_000_000 }),
    ).rejects.toThrow(
      /^memoryLimit is 1000000 bytes; training needs about \d+ at least \(.*\): raise the limit, or lower batchSize\.$/,
    )
  })

  it('explains that BatchNormalization prevents micro-batching', async () => {
    const cnn = readModel(readFileSync(new URL('../../testdata/cnn.onnx', import.meta.url)))
    const configuration: TrainingConfigurationInput = {
      loss: { type: 'SoftmaxCrossEntropy' },
      optimizer: { type: 'SGD' },
      batchSize: 4,
      memoryLimitBytes: 1000,
    }
    await expect(compileTraining(cnn, configuration)).rejects.toThrow(
      /BatchNormalization mixes the rows of a batch/,
    )
    await expect(compileTraining(cnn, { ...configuration, frozen: ['*.running_*'] })).rejects.toThrow(
      /4 micro-batches|2 micro-batches|full batch/,
    )
  })

  it.skipIf(process.platform !== 'linux')(
    'keeps the resident memory of the training process below the limit',
    async () => {
      const free = await compileTraining(wide, CHAIN)
      const memoryLimitBytes = Math.floor(0.7 * free.report.memory.peak)
      const limited = await compileTraining(wide, { ...CHAIN, memoryLimitBytes })
      expect(limited.report.plan).toMatchObject({
        microBatches: 1,
        recomputedNodes: expect.any(Number) as number,
      })
      // The activations (12 layers of 4096 x 128 float32) take 24 MiB, and the backward pass needs more than one copy.
      expect(measureMemoryGrowth(free)).toBeGreaterThan(memoryLimitBytes)
      expect(measureMemoryGrowth(limited)).toBeLessThan(memoryLimitBytes)
    },
  )

  it.skipIf(process.platform !== 'linux')(
    'includes the memory of additional threads in the estimate',
    async () => {
      const { manifest, ...compiled } = await compileTraining(wide, { ...CHAIN, threads: 4 })
      expect(manifest.shards).toBe(4)
      expect(measureMemoryGrowth({ manifest, ...compiled })).toBeLessThan(compiled.report.memory.peak)
    },
  )
})

/** Measures the peak increase in resident memory, in bytes, of a child process that trains the model. */
function measureMemoryGrowth({
  manifest,
  trainingStep,
  evaluation,
  initialParameters,
}: CompiledModel): number {
  const dir = mkdtempSync(path.join(tmpdir(), 'tributary-memory-'))
  try {
    const files = {
      'step.onnx': trainingStep,
      'evaluation.onnx': evaluation,
      'parameters.bin': initialParameters,
    }
    for (const [name, bytes] of Object.entries(files)) writeFileSync(path.join(dir, name), bytes)
    writeFileSync(path.join(dir, 'manifest.json'), JSON.stringify(manifest))
    const entry = fileURLToPath(new URL('../../testing/training-process.ts', import.meta.url))
    // The estimate excludes Node.js, whose background compiler and collector threads add up to 7 MB, depending on timing.
    const flags = ['--expose-gc', '--single-threaded']
    return Number(execFileSync(process.execPath, [...flags, entry, dir], { timeout: 120_000 }).toString())
  } finally {
    rmSync(dir, { recursive: true })
  }
}
