// Simulates campaigns on folders of images and audio.
import { mkdtempSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { SampleSet } from '#data-readers/sample-set.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { resolveDataset } from '#local/folder/dataset.ts'
import { getCandidates } from './candidates.ts'
import { compileCampaign } from './compile.ts'
import { DeviceReader } from './engine/device-reader.ts'
import { loadDeviceData } from './fleet-data.ts'
import type { ListedFiles } from './fleet/listed-files.ts'
import { prepareSimulation } from './prepare.ts'
import { simulate } from './simulate.ts'
import { openTestSamples } from './test-samples.ts'
import { readTestSet } from './test-set.ts'
import {
  AUDIO,
  AUTOENCODER,
  IGNORING_MASKS,
  IMAGES,
  MASKS,
  REGRESSION,
  TABLE,
  TRAINING,
  writeFiles,
  writeMediaFolder,
} from './testing/media-folder.ts'
import { THREAD_ENTRY } from './testing/entry.ts'
import { startTestCompiler } from '#hub/testing/compiler.ts'

const DIRICHLET = 'devices: 3\ndata: { split: { type: Dirichlet, alpha: 0.5 } }'
const SQUARED_ERROR = {
  rounds: 2,
  training: {
    ...TRAINING,
    loss: { type: 'MeanSquaredError' },
    optimizer: { type: 'SGD', learningRate: 0.2 },
  },
  evaluation: { holdoutFraction: 0.5 },
  survey: { minSamples: 2 },
}

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-media-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

async function load() {
  const prepared = await prepareSimulation(folder)
  const [round] = prepared.campaign.rounds
  const [entry] = prepared.models
  if (!round || !entry) throw new Error('the folder has no campaign')
  const data = await loadDeviceData(prepared, getCandidates(prepared.campaign, round))
  return { data, round, model: entry[0], bytes: entry[1], dataset: resolveDataset(prepared.campaign, round) }
}

async function run() {
  const warnings: string[] = []
  const [result] = await simulate(await prepareSimulation(folder), {
    pool: { entry: THREAD_ENTRY, threads: 1 },
    startCompiler: (own) => startTestCompiler({ folder: own }),
    log: pino({ level: 'silent' }),
    onRound: () => undefined,
    onWarning: (warning) => warnings.push(warning),
    signal: new AbortController().signal,
  })
  return { result, warnings, status: result?.round.status }
}

describe('simulate', () => {
  it('trains on a Dirichlet split of pooled folders, scores test/, and counts broken files', async () => {
    writeMediaFolder(folder, IMAGES, { round: { rounds: 2 } })
    const broken = { 'data/a/red/half.png': 'x', 'test/red/half.png': 'x', 'test/notes.txt': 'x' }
    writeFiles(folder, { ...broken, 'fleet.yaml': DIRICHLET })
    const { result, warnings } = await run()
    expect(result?.final?.testStatus).toMatchObject({ samples: 12, metrics: { accuracy: 1 } })
    expect(result?.skipped).toEqual({ brokenFile: 1 })
    expect(warnings).toEqual([
      'test/: 13 samples; skipped: strayFile 1',
      'test/: 12 samples; skipped when decoded: brokenFile 1',
    ])
  })

  it('learns masks that move with their images, and counts no ignored pixel', async () => {
    const training = { ...TRAINING, augmentation: { horizontalFlip: true, randomCropPixels: 1 } }
    writeMediaFolder(folder, IGNORING_MASKS, { round: { rounds: 2, training } })
    const { result, status } = await run()
    expect(status).toMatchObject({ data: { samples: 10, skipped: { ignoredLabel: 2 } } })
    expect(result?.final?.testStatus).toMatchObject({
      metrics: { meanIoU: 1 },
      classes: [{ support: 5 * 9 }, { support: 5 * 3 }],
    })
  })

  it('trains an autoencoder on normalized pixels, and finds its threshold', async () => {
    writeMediaFolder(folder, AUTOENCODER, { round: SQUARED_ERROR })
    const { status } = await run()
    expect(status?.evaluation?.metrics['loss']).toBeLessThan(0.1)
    expect(status?.evaluation?.anomalyThreshold).toBeLessThan(0.1)
  })

  it('surveys the numbers of a label table, and predicts them in raw units', async () => {
    writeMediaFolder(folder, REGRESSION, { round: SQUARED_ERROR })
    const { result, status } = await run()
    expect(status?.survey?.label?.deviation).toBeGreaterThan(900)
    expect(result?.final?.testStatus?.baseline).toMatchObject({ metrics: { rootMeanSquaredError: 1000 } })
    expect(result?.final?.test?.['r2']).toBeGreaterThan(0.9)
  })

  it('scores every file in an Evaluation task', async () => {
    const round = {
      task: { type: 'Evaluation' },
      rounds: undefined,
      training: undefined,
      survey: { minSamples: 2 },
    }
    writeMediaFolder(folder, IMAGES, { round })
    expect((await run()).status).toMatchObject({
      phase: 'Completed',
      evaluation: { samples: 24, confusion: [{ predicted: [12, 0] }, { predicted: [12, 0] }] },
    })
  })
})

describe('the data of virtual devices', () => {
  it.each([
    { name: 'class folders', job: IMAGES, fleet: DIRICHLET, files: 24 },
    { name: 'label tables', job: TABLE, fleet: DIRICHLET, files: 24 },
    { name: 'recordings', job: AUDIO, fleet: DIRICHLET, files: 24 },
    { name: 'masks', job: MASKS, fleet: 'devices: 3', files: 12 },
    { name: 'one shared folder', job: IMAGES, fleet: 'devices: 3\ndata: { file: data/b }', files: 12 },
  ])('gives each file of $name to exactly one device', async ({ job, fleet, files }) => {
    writeMediaFolder(folder, job)
    writeFiles(folder, { 'fleet.yaml': fleet })
    const { data, round, bytes } = await load()
    const { manifest } = await compileCampaign(round.spec, bytes)
    const reader = new DeviceReader(data, undefined)
    const digests: string[] = []
    for (const device of data.keys()) {
      const set = (await reader.read(device)) as SampleSet
      const { source } = await set.divide(manifest, { fraction: 1, kind: HoldoutSplit.TAIL, seed: 0 })
      digests.push(...[...(source.content?.listDigests() ?? [])].map((digest) => digest.join()))
    }
    expect([data.size, digests.length, new Set(digests).size]).toEqual([3, files, files])
  })

  it('splits a device the same way, whatever an earlier campaign trained on', async () => {
    writeMediaFolder(folder, IMAGES)
    const { data, round, bytes } = await load()
    const { manifest } = await compileCampaign(round.spec, bytes)
    const holdOut = async (reader: DeviceReader, fraction: number) => {
      const set = (await reader.read('a')) as SampleSet
      return (await set.divide(manifest, { fraction, kind: HoldoutSplit.TAIL, seed: 0 })).heldOut
    }
    const used = new DeviceReader(data, undefined)
    await holdOut(used, 0.1)
    expect(await holdOut(used, 0.7)).toEqual(await holdOut(new DeviceReader(data, undefined), 0.7))
  })

  it('fails if files change after they were shared out', async () => {
    writeMediaFolder(folder, IMAGES)
    const { data } = await load()
    rmSync(join(folder, 'data/a/red/0.png'))
    await expect(new DeviceReader(data, undefined).read('a')).rejects.toThrow('its files have changed')
  })

  it.each([
    { job: MASKS, fleet: DIRICHLET, message: 'the files have masks or no labels, so it cannot be split' },
    {
      job: IMAGES,
      fleet: 'data: { file: data/a, split: { type: Column, column: who } }',
      message: 'images and audio have no columns',
    },
  ])('rejects a split if $message', async ({ job, fleet, message }) => {
    writeMediaFolder(folder, job)
    writeFiles(folder, { 'fleet.yaml': fleet })
    await expect(load()).rejects.toThrow(message)
  })

  it.each([
    { dataset: { labels: undefined }, message: 'is a table, but the EdgeModel takes images' },
    {
      round: { training: { ...TRAINING, augmentation: { gainDecibels: 3 } } },
      message: 'training.augmentation.gainDecibels requires',
    },
  ])('rejects manifests of different media: $message', async ({ message, ...changes }) => {
    writeMediaFolder(folder, IMAGES, changes)
    await expect(prepareSimulation(folder)).rejects.toThrow(message)
  })
})

describe('a test set of files', () => {
  it('has class directories even if the devices have a camera', async () => {
    writeMediaFolder(folder, IMAGES)
    const { dataset, model } = await load()
    const { labelClasses: _names, labels: _labels, ...settings } = dataset
    const camera = { ...settings, labelLimits: [0.5], frames: true, collected: true } as const
    expect(((await readTestSet(folder, camera, model.spec)).table as ListedFiles).rows).toBe(12)
  })

  it.each([
    { name: 'any layout', dataset: {} },
    { name: 'no subdirectories', dataset: { files: '*.png' } },
    { name: 'a hostPath named normal', dataset: { hostPath: '/srv/normal' } },
  ])(
    'marks the anomalies of an autoencoder by their directory if devices have $name',
    async ({ dataset }) => {
      writeMediaFolder(folder, AUTOENCODER, { round: SQUARED_ERROR, dataset })
      renameSync(join(folder, 'test/red'), join(folder, 'test/normal'))
      renameSync(join(folder, 'test/green'), join(folder, 'test/anomaly'))
      const loaded = await load()
      const { table } = await readTestSet(folder, loaded.dataset, loaded.model.spec)
      const { manifest } = await compileCampaign(loaded.round.spec, loaded.bytes)
      const { anomalies } = await openTestSamples(table as ListedFiles, manifest, undefined)
      expect(anomalies?.join('')).toBe('111111000000')
    },
  )

  it('has no masks among the samples of an autoencoder', async () => {
    const job = { ...AUTOENCODER, labels: MASKS.labels, makeFiles: MASKS.makeFiles }
    writeMediaFolder(folder, job, { round: SQUARED_ERROR })
    const { dataset, model } = await load()
    expect((await readTestSet(folder, dataset, model.spec)).table?.rows).toBe(6)
  })

  it('is never test.csv', async () => {
    writeMediaFolder(folder, IMAGES)
    rmSync(join(folder, 'test'), { recursive: true })
    writeFiles(folder, { 'test.csv': 'a,label\n1,red\n' })
    const { dataset, model } = await load()
    expect(await readTestSet(folder, dataset, model.spec)).toEqual({
      warnings: ['test.csv: not used; the test set of images or audio is a directory test/'],
    })
  })
})
