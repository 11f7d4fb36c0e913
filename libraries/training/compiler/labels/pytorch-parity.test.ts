// Ignored labels, sample weights and models with their own loss train as in PyTorch, however the step is compiled.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { describe, expect, it } from 'vitest'

import { readModel } from '../../onnx/read.ts'
import { LocalTrainer } from '../../runtime/local-trainer.ts'
import { toSource } from '../../runtime/sample-source.ts'
import { LACKS_GPU_PROVIDER } from '../../testing/gpu.ts'
import { scriptFullBatches } from '../../testing/scripted-steps.ts'
import type { CompiledModel } from '../compile.ts'
import { compilePersonalized } from '../personalization.ts'
import {
  admit,
  type Case,
  CASES,
  compile,
  compileInMicroBatches,
  configure,
  evaluate,
  getCase,
  maxError,
  serve,
  toRequest,
  toSamples,
  trainAndPublish,
} from './testing/cases.ts'

const TOLERANCE = 2e-5
const withWeights = (each: Case): Case => ({ ...each, ...each.weighted, name: `${each.name}, weighted` })
const PLAIN = CASES.filter(({ name }) => name !== 'VAE')
const DETERMINISTIC = [...PLAIN, ...PLAIN.map(withWeights)]
const SOME = [
  ...['SoftmaxCrossEntropy', 'Huber', 'several heads', 'k-means'].map(getCase),
  withWeights(getCase('Huber')),
]

async function expectParity(each: Case, file: Uint8Array, compiled: CompiledModel): Promise<void> {
  const { losses, published } = await trainAndPublish(file, compiled, toSamples(each, compiled.manifest))
  expect(maxError(losses, each.losses)).toBeLessThan(TOLERANCE)
  expect(maxError(Object.values(await serve(published, each.x))[0], each.predictions)).toBeLessThan(TOLERANCE)
}

describe('losses, compared with PyTorch', () => {
  it.each(DETERMINISTIC)('trains and serves like PyTorch, with a padded batch: $name', async (each) => {
    const file = admit(each.model, each.data)
    await expectParity(each, file, await compile(file, { ...each.settings, batchSize: 8 }))
  })

  it.each(DETERMINISTIC.filter(({ name }) => !name.startsWith('class weights')))(
    'evaluates to the loss of the first step: $name',
    async (each) => {
      const compiled = await compile(admit(each.model, each.data), {
        ...each.settings,
        evaluationBatchSize: 4,
      })
      const { metrics } = await evaluate(compiled, toSamples(each, compiled.manifest))
      expect(metrics.loss).toBeCloseTo(each.losses[0] ?? NaN, 4)
    },
  )

  it.each(SOME)('gives the same results in shards: $name', async (each) => {
    const file = admit(each.model, each.data)
    const compiled = await compile(file, { ...each.settings, batchSize: 8, threads: 2, update: 'Host' })
    expect(compiled.manifest.shards).toBe(2)
    await expectParity(each, file, compiled)
  })

  it.each(SOME)('gives the same results in micro-batches: $name', async (each) => {
    const file = admit(each.model, each.data)
    await expectParity(each, file, await compileInMicroBatches(file, each.settings))
  })

  it.each(['several heads', 'k-means'].map(getCase))(
    'gives the same results example by example: $name',
    async (each) => {
      const file = admit(each.model, each.data)
      const privacy = { clippingNorm: 1e6, noiseMultiplier: 0 }
      const compiled = await compile(file, { ...each.settings, privacy })
      const samples = toSamples(each, compiled.manifest)
      const request = { privacy: scriptFullBatches(samples.count, each.losses.length) }
      const { published } = await trainAndPublish(file, compiled, samples, request)
      expect(maxError(Object.values(await serve(published, each.x))[0], each.predictions)).toBeLessThan(
        TOLERANCE,
      )
    },
  )

  it('applies sample weights to a source that is not in memory', async () => {
    const each = withWeights(getCase('class weights'))
    const compiled = await compile(admit(each.model, each.data), each.settings)
    const samples = toSamples(each, compiled.manifest)
    const streamed = { ...toSource(samples), resident: undefined }
    const { losses } = await trainAndPublish(admit(each.model, each.data), compiled, samples, {
      samples: streamed,
    })
    expect(maxError(losses, each.losses)).toBeLessThan(TOLERANCE)
  })

  it.skipIf(LACKS_GPU_PROVIDER).each(SOME)('gives the same losses on a GPU: $name', async (each) => {
    const compiled = await compile(admit(each.model, each.data), { ...each.settings, device: 'GPU' })
    const directory = await mkdtemp(join(tmpdir(), 'losses-'))
    const trainer = await LocalTrainer.loadOnGpu(compiled, directory)
    try {
      const request = { ...toRequest(compiled, toSamples(each, compiled.manifest)), measureInitialLoss: true }
      const { epochLosses, initialLoss = NaN } = await trainer.trainEpochs(request)
      expect(maxError([initialLoss, ...epochLosses], [each.losses[0] ?? NaN, ...each.losses])).toBeLessThan(
        1e-3,
      )
    } finally {
      await trainer.close()
      await rm(directory, { recursive: true })
    }
  })

  it('trains adapters and publishes them merged, also those that only the loss needs', async () => {
    const each = getCase('several heads')
    const file = admit(each.model, each.data)
    const compiled = await compile(file, { ...each.settings, adapters: { type: 'LoRA', rank: 1 } })
    const samples = toSamples(each, compiled.manifest)
    const { losses } = await trainAndPublish(file, compiled, samples, { epochs: 4 })
    const { published } = await trainAndPublish(file, compiled, samples)
    expect(losses[0]).toBeCloseTo(each.losses[0] ?? NaN, 4)
    const { metrics } = await evaluate(await compile(published, each.settings), samples)
    expect(metrics.loss).toBeCloseTo(losses[3] ?? NaN, 4)
  })

  it('keeps a parameter local that only the loss needs, and compiles a personal model', async () => {
    const each = getCase('several heads')
    const model = readModel(admit(each.model, each.data))
    const configuration = configure(each.settings)
    const { shared } = await compilePersonalized(model, configuration, {
      type: 'LocalParameters',
      names: ['variance.*'],
    })
    expect(shared.manifest.parameters.filter(({ local }) => local)).toHaveLength(2)
    const { personal } = await compilePersonalized(model, configuration, { type: 'Ditto', lambda: 1 })
    expect(personal?.manifest.label).toEqual(shared.manifest.label)
  })
})
