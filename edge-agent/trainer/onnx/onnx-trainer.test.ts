import { createHash } from 'node:crypto'
import { mkdtempDisposable, readdir, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { describe, expect, it, onTestFinished, vi } from 'vitest'

import type { SampleSet } from '#data-readers/sample-set.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import type { DataReport } from '#federation/wire/reports/data-report.ts'
import { buildImageModel, CLASSES } from '#training/compiler/backbone/testing/models.ts'
import { compilePersonalized, LocalTrainer, readModel, type SampleSource } from '#training/index.ts'
import { joinFrozenFile } from '#training/runtime/features/frozen-file.ts'
import { someNumbers } from '#training/testdata/models.ts'

import type { TrainJob } from '../jobs.ts'
import { OnnxTrainer } from './onnx-trainer.ts'

const PIXELS = 3 * 8 * 8

/** Compiles a model for Ditto, and writes the files that the hub would send. */
async function writeJob(dir: string): Promise<TrainJob> {
  const { shared, personal = shared } = await compilePersonalized(
    readModel(buildImageModel()),
    {
      loss: { type: 'SoftmaxCrossEntropy' },
      optimizer: { type: 'SGD' },
      batchSize: 2,
      frozen: ['backbone.*'],
    },
    { type: 'Ditto', lambda: 0.1 },
  )
  const write = async (name: string, content: Uint8Array | string = ''): Promise<string> => {
    await writeFile(join(dir, name), content)
    return join(dir, name)
  }
  const writeStep = async (name: string, { manifest, trainingStep }: typeof shared) => ({
    manifest: await write(`${name}.json`, JSON.stringify(manifest)),
    trainingStep: await write(`${name}.onnx`, trainingStep),
  })
  const graphs = {
    ...(await writeStep('shared', shared)),
    personal: await writeStep('personal', personal),
    evaluation: await write('evaluation', shared.evaluation),
    base: await write('base', joinFrozenFile(shared)),
  }
  return {
    kind: 'train',
    round: 1,
    epochs: 2,
    learningRate: 0.1,
    seed: 1,
    measureInitialLoss: false,
    graphs,
    parameters: await write('parameters', shared.initialParameters),
    state: {},
    holdoutFraction: 0.2,
    holdoutSplit: HoldoutSplit.TAIL,
    campaignSeed: 0,
    serverControl: undefined,
    encoding: { transfer: '{}', seed: 0 },
    stateFolder: dir,
    outputFolder: dir,
    outputName: 'update',
  }
}

/** A file's content is a number that seeds its pixels. The first file is held out. */
function toSampleSet(files: readonly number[], decoded: number[]): SampleSet {
  const labels = Int32Array.from(files, (file) => file % CLASSES)
  const getDigest = (index: number) => createHash('sha256').update(String(files[index])).digest()
  const listDigests = () => files.map((_, index) => getDigest(index))
  const fill: SampleSource['fill'] = (indices, into) => {
    for (const [row, index] of indices.entries()) {
      decoded.push(files[index] ?? 0)
      into.x.set(someNumbers(PIXELS, files[index]), row * PIXELS)
      into.y[row] = labels[index] ?? 0
    }
  }
  const content = { preprocessing: '', getDigest, getVariant: () => 0, listDigests }
  const indices = Uint32Array.from(files.keys())
  const split = { training: indices.subarray(1), heldOut: indices.subarray(0, 1), columns: '' }
  return {
    grows: true,
    divide: () => ({ ...split, source: { count: files.length, labels, fill, content } }),
    summarize: async () => await Promise.reject(new Error('unused')),
    getReport: () => ({ rows: files.length, samples: files.length, skipped: {}, notes: [] }),
  }
}

function createTrainer(dir: string, maximumBytes: number) {
  const seen = { files: [1, 2, 3, 4, 5], decoded: [] as number[], reports: [] as DataReport[] }
  const trainer = new OnnxTrainer({
    readData: async () => await Promise.resolve(toSampleSet(seen.files, seen.decoded)),
    onRead: (report) => seen.reports.push(report),
    featureCache: { dir: join(dir, 'features'), maximumBytes, reserveBytes: 0 },
  })
  const { signal } = new AbortController()
  const runRound = async (job: TrainJob) => ({
    digest: (await trainer.train(job, () => undefined, signal)).digest,
    evaluated: await trainer.evaluate({ ...job, kind: 'evaluate' }, signal),
  })
  return { seen, runRound }
}

describe('OnnxTrainer with a frozen backbone', () => {
  it("computes each file's features once for all rounds and both of Ditto's models, and purges removed files", async () => {
    await using dir = await mkdtempDisposable(join(tmpdir(), 'trainer-'))
    const job = await writeJob(dir.path)
    const { seen, runRound } = createTrainer(dir.path, 2 ** 20)
    await runRound(job)
    seen.files = [1, 2, 6]
    const { evaluated } = await runRound({ ...job, round: 2 })
    expect(seen.decoded.toSorted((a, b) => a - b)).toEqual([1, 2, 3, 4, 5, 6])
    expect(evaluated.data?.notes).toEqual([])
    const entries = await readdir(join(dir.path, 'features'), { recursive: true, withFileTypes: true })
    expect(entries.filter((entry) => entry.isFile())).toHaveLength(3)
  })

  it("closes the shared model if Ditto's personal model does not load", async () => {
    await using dir = await mkdtempDisposable(join(tmpdir(), 'trainer-'))
    const job = await writeJob(dir.path)
    await writeFile(join(dir.path, 'personal.json'), '{}')
    const close = vi.spyOn(LocalTrainer.prototype, 'close')
    onTestFinished(() => close.mockRestore())
    await expect(createTrainer(dir.path, 0).runRound(job)).rejects.toMatchObject({ reason: 'GraphsUnusable' })
    expect(close).toHaveBeenCalledOnce()
  })

  it('gives the same update without a cache, and reports that the cache is off', async () => {
    await using dir = await mkdtempDisposable(join(tmpdir(), 'trainer-'))
    const job = await writeJob(dir.path)
    const cached = await createTrainer(dir.path, 2 ** 20).runRound(job)
    const { seen, runRound } = createTrainer(dir.path, 0)
    const { digest, evaluated } = await runRound(job)
    expect([digest, evaluated.metrics]).toEqual([cached.digest, cached.evaluated.metrics])
    expect(evaluated.data?.notes).toEqual([expect.stringContaining('the feature cache is off')])
    expect(seen.reports.at(-1)).toEqual(evaluated.data)
  })
})
