import { createHash } from 'node:crypto'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'

import { getStoredBytes } from '#util/cache/record-cache.ts'

import { CLASSES, CLASSIFIER, smallWeight } from '../../compiler/backbone/testing/models.ts'
import { type CompiledModel, compileTraining } from '../../compiler/compile.ts'
import { readModel } from '../../onnx/read.ts'
import { modelBytes, type ModelParts, someNumbers } from '../../testdata/models.ts'
import { LACKS_GPU_PROVIDER } from '../../testing/gpu.ts'
import { LocalTrainer } from '../local-trainer.ts'
import { type SampleContent, type SampleSource, selectSource } from '../sample-source.ts'
import { FeatureCache, type FeatureCacheSettings } from './feature-cache.ts'
import { joinFrozenFile, openFrozenFile } from './frozen-file.ts'

const PIXELS = 3 * 8 * 8
const FILES = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]
const EPOCHS = 8

async function compile(parts: ModelParts, device?: 'Auto'): Promise<CompiledModel> {
  return await compileTraining(readModel(modelBytes(parts)), {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'Adam' },
    batchSize: 4,
    frozen: ['backbone.*'],
    cutBackbone: true,
    device,
  })
}

let compiled: CompiledModel
beforeAll(async () => {
  compiled = await compile(CLASSIFIER)
})

function createDir(): string {
  const dir = mkdtempSync(join(tmpdir(), 'features-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  return dir
}

function createCache(settings: Partial<FeatureCacheSettings> = {}) {
  const all = { dir: createDir(), maximumBytes: 2 ** 20, reserveBytes: 0, ...settings }
  const count = (): number =>
    readdirSync(all.dir, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile()).length
  return { cache: new FeatureCache(all), reopen: () => new FeatureCache(all), count }
}

interface SourceSettings {
  files?: readonly number[]
  augmentation?: 'None' | 'Flip' | 'Crop'
  preprocessing?: string
  holdsLabels?: boolean
}

/** A file's content is a number that seeds its pixels. `decoded` lists the files that were read. */
function createSource({
  files = FILES,
  augmentation = 'None',
  preprocessing = '',
  holdsLabels = true,
}: SourceSettings = {}) {
  const decoded: number[] = []
  const labels = Int32Array.from(files, (file) => file % CLASSES)
  const getChange = (draw = 0): number => draw % { None: 1, Flip: 2, Crop: 1000 }[augmentation]
  const getDigest = (index: number) => createHash('sha256').update(String(files[index])).digest()
  const content: SampleContent = {
    preprocessing,
    getDigest,
    getVariant: (draw) => (augmentation === 'Crop' ? undefined : getChange(draw)),
    listDigests: () => files.map((_, index) => getDigest(index)),
    fillLabels: (indices, into) => into.set(Array.from(indices, (index) => labels[index] ?? 0)),
  }
  const fill: SampleSource['fill'] = (indices, into, draws) => {
    for (const [row, index] of indices.entries()) {
      decoded.push(files[index] ?? 0)
      into.x.set(someNumbers(PIXELS, (files[index] ?? 0) + getChange(draws?.[row]) / 7), row * PIXELS)
      into.y[row] = labels[index] ?? 0
    }
  }
  const source: SampleSource = { count: files.length, ...(holdsLabels && { labels }), content, fill }
  return { source, content, decoded }
}

async function load(featureCache?: FeatureCache, model: Parameters<typeof LocalTrainer.load>[0] = compiled) {
  const trainer = await LocalTrainer.load(model, { featureCache })
  onTestFinished(async () => await trainer.close())
  return trainer
}

async function train(trainer: LocalTrainer, samples: SampleSource, signal = new AbortController().signal) {
  const start = new Float32Array(compiled.initialParameters.slice().buffer)
  const trained = await trainer.trainEpochs({
    parameters: start,
    samples,
    epochs: EPOCHS,
    learningRate: 0.01,
    seed: 3,
    signal,
  })
  return { trained, evaluated: await trainer.evaluate({ parameters: trained.parameters, samples }) }
}

const UNCACHED = (EPOCHS + 1) * FILES.length

describe('the feature cache', () => {
  it.each<[string, SourceSettings, Partial<FeatureCacheSettings>, number, RegExp?]>([
    ['no augmentation', {}, {}, FILES.length],
    ['labels that are not held in memory', { holdsLabels: false }, {}, FILES.length],
    ['flips, which are two entries', { augmentation: 'Flip' }, {}, 2 * FILES.length],
    [
      'random crops',
      { augmentation: 'Crop' },
      {},
      UNCACHED,
      /off for training, because training.augmentation/,
    ],
    ['a size of 0', {}, { maximumBytes: 0 }, UNCACHED, /off, because the data set's cacheSize is 0/],
    [
      'room for six files',
      {},
      { maximumBytes: 6 * getStoredBytes(64) },
      6 + 4 * (EPOCHS + 1),
      /is full.*raise/,
    ],
    ['a full disk', {}, { reserveBytes: 2 ** 60 }, UNCACHED, /the disk is nearly full/],
  ])('gives the bits of uncached training with %s', async (...[, data, limits, reads, note]) => {
    const { cache } = createCache(limits)
    const { source, decoded } = createSource(data)
    expect(await train(await load(cache), source)).toEqual(
      await train(await load(), createSource(data).source),
    )
    expect(decoded).toHaveLength(reads)
    expect(cache.notes).toEqual(note ? [expect.stringMatching(note)] : [])
  })

  it('gives the same bits if the backbone takes batches', async () => {
    const batched = await compile(CLASSIFIER, 'Auto')
    expect(batched.manifest.backbone?.batchSize).toBe(4)
    const cached = await train(await load(createCache().cache, batched), createSource().source)
    expect(cached).toEqual(await train(await load(undefined, batched), createSource().source))
  })

  it('reports that it cannot cache samples that come from no file', async () => {
    const { cache, count } = createCache()
    await train(await load(cache), { ...createSource().source, content: undefined })
    expect([count(), cache.notes]).toEqual([0, [expect.stringContaining('the data set is a table')]])
  })

  it('survives a restart, after which the backbone is not even loaded', async () => {
    const { cache, reopen } = createCache()
    const before = await train(await load(cache), createSource().source)
    const backbone = async () => await Promise.reject(new Error('loaded'))
    expect(await train(await load(reopen(), { ...compiled, backbone }), createSource().source)).toEqual(
      before,
    )
  })

  it.each<[string, SourceSettings, number, number[]]>([
    ['an edited file', { files: FILES.with(2, 33) }, 0, [33]],
    ['reordered files', { files: FILES.toReversed() }, 0, []],
    ['other preprocessing', { preprocessing: 'larger' }, 0, FILES],
    ['other frozen weights', {}, 1, FILES],
  ])('computes only what differs after %s', async (_, data, change, expected) => {
    const { cache } = createCache()
    await train(await load(cache), createSource().source)
    const weight = smallWeight(16, 3, 3, 3)
    weight.data[0] = Number(weight.data[0]) + change
    const model = await compile({
      ...CLASSIFIER,
      initializers: { ...CLASSIFIER.initializers, 'backbone.first.weight': weight },
    })
    const { source, decoded } = createSource(data)
    await train(await load(cache, model), source)
    expect(decoded.toSorted((a, b) => a - b)).toEqual(expected)
  })

  it.each<[string, SourceSettings, Partial<FeatureCacheSettings>, number]>([
    ['removed files, with their flips', { files: [1, 2, 3] }, {}, 6],
    ['everything after a change of preprocessing', { preprocessing: 'larger' }, {}, 0],
    ['nothing in a shared directory', { files: [1] }, { keepsOthers: true }, 20],
  ])('purges %s', async (_, data, settings, left) => {
    const { cache, count } = createCache(settings)
    const trainer = await load(cache)
    await train(trainer, createSource({ augmentation: 'Flip' }).source)
    // A split lists the digests of its whole data set.
    const { content } = selectSource(createSource(data).source, Uint32Array.of(0))
    if (content) cache.purge(trainer.backbone?.id ?? '', content)
    expect(count()).toBe(left)
  })
})

describe('a trainer with a backbone', () => {
  it('stops between two samples when it is canceled', async () => {
    const { source, decoded } = createSource()
    const controller = new AbortController()
    const fill: SampleSource['fill'] = async (...request) => {
      controller.abort(new Error('canceled'))
      await source.fill(...request)
    }
    await expect(train(await load(), { ...source, fill }, controller.signal)).rejects.toThrow('canceled')
    expect(decoded.length).toBeLessThan(FILES.length)
  })

  it.skipIf(LACKS_GPU_PROVIDER)('runs it on the GPU too, and keeps those features apart', async () => {
    const model = await compile(CLASSIFIER, 'Auto')
    const { cache } = createCache()
    const expected = await train(await load(cache, model), createSource().source)
    const gpu = await LocalTrainer.loadOnGpu(model, createDir(), { featureCache: cache })
    onTestFinished(async () => await gpu.close())
    const { source, decoded } = createSource()
    expect((await train(gpu, source)).trained.loss).toBeCloseTo(expected.trained.loss, 4)
    expect(decoded).toHaveLength(FILES.length)
  })

  it('is rejected without the file of the backbone', async () => {
    await expect(LocalTrainer.load({ ...compiled, backbone: undefined })).rejects.toThrow(
      /its file is missing/,
    )
  })

  it('reads base weights and backbone from one file, whose size it checks', async () => {
    const parts = { base: Uint8Array.of(1, 2, 3, 4), backbone: compiled.backbone }
    const path = join(createDir(), 'base')
    const manifest = { ...compiled.manifest, base: { bytes: 4, tensors: [] } }
    writeFileSync(path, joinFrozenFile(parts) ?? '')
    const { base, backbone } = await openFrozenFile(path, manifest)
    expect([...(base ?? [])]).toEqual([1, 2, 3, 4])
    expect(
      typeof backbone === 'function' && Buffer.from(await backbone()).equals(parts.backbone ?? Buffer.of()),
    ).toBe(true)
    await expect(openFrozenFile(path, compiled.manifest)).rejects.toThrow(/base has \d+ bytes, expected/)
  })
})
