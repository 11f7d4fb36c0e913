// Tests the split into training and held-out samples while rows and labels arrive late, old rows expire and the pod
// restarts.
import { copyFile, mkdtemp, readFile, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'

import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import type { SampleSource, TrainingManifest } from '#training/index.ts'

import { Readings } from '#data-readers/formats/testing/readings.ts'
import { CampaignSamples, type DividedSamples } from './campaign-samples.ts'
import { readDataset } from '#data-readers/dataset.ts'
import { DatasetConfiguration } from '#data-readers/configuration.ts'
import { aManifest } from '#data-readers/testing/models.ts'
import { readAll } from '#data-readers/testing/samples.ts'
import type { SampleSet } from '#data-readers/sample-set.ts'
import type { DataReport } from '#federation/wire/reports/data-report.ts'
import type { GraphJob } from '../jobs.ts'

const WINDOW = 2
const manifest = {
  loss: { type: 'MeanSquaredError' },
  input: { name: 'x', shape: [8, WINDOW], type: 'float32' },
  label: { name: 'y', shape: [8, 1], type: 'float32' },
} as unknown as TrainingManifest
const evaluation: GraphJob = {
  holdoutFraction: 0.3,
  holdoutSplit: HoldoutSplit.TAIL,
  campaignSeed: 1,
  graphs: { manifest: 'm', trainingStep: 't', evaluation: 'e' },
  parameters: 'p',
  state: {},
}

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'campaign-'))
})
afterEach(async () => {
  await rm(folder, { recursive: true })
})

/**
 * A node with two sensors. Each row of the first sensor has a unique number. The second sensor provides the labels for
 * those rows.
 */
class Node {
  readonly #work: string
  readonly #configuration: DatasetConfiguration
  readonly rows: Readings
  readonly labels: Readings
  #numbers = 0
  samples: CampaignSamples

  constructor(path: string, otherwise?: string) {
    this.#work = `${path}.json`
    this.rows = new Readings(`${path}.sqlite`, ['number'])
    this.labels = new Readings(`${path}-labels.sqlite`, ['label'])
    this.#configuration = DatasetConfiguration.parse({
      path: `${path}.sqlite`,
      sqlite: { table: 'readings' },
      collected: true,
      reread: 'EachRound',
      time: { column: 'time', format: 'Seconds' },
      groupBy: ['device'],
      featureColumns: ['number'],
      labelColumns: ['label'],
      window: { rows: WINDOW, order: 'RowsFirst' },
      labelsFrom: { file: `${basename(path)}-labels.sqlite`, withinSeconds: 10, otherwise },
    })
    this.samples = this.createSamples()
  }

  createSamples(): CampaignSamples {
    return new CampaignSamples(
      async (_device, again) => await readDataset(this.#configuration, again),
      this.#work,
    )
  }

  addRow(device: number, time: number): void {
    this.rows.add({ time, device: `d${device}`, values: [(this.#numbers += 1)] })
  }

  label(device: number, time: number): void {
    this.labels.add({ time, device: `d${device}`, values: [time] })
  }

  applyEvent({ kind, device, late }: { kind: string; device: number; late: number }, time: number): void {
    if (kind === 'row') this.addRow(device, time - late)
    if (kind === 'label') this.label(device, time - late)
    if (kind === 'deletion') this.rows.deleteOldest(late)
    if (kind === 'restart') this.samples = this.createSamples()
  }

  async train(round: number): Promise<DividedSamples> {
    return await this.samples.load({ ...evaluation, round }, manifest)
  }

  async evaluate(): Promise<DividedSamples> {
    return await this.samples.load(evaluation, manifest)
  }

  [Symbol.dispose](): void {
    this.rows[Symbol.dispose]()
    this.labels[Symbol.dispose]()
  }
}

const getContent = async ({ training, heldOut, border }: DividedSamples) => ({
  training: await readAll(training, WINDOW),
  heldOut: await readAll(heldOut, WINDOW),
  border,
})
const numbersIn = async (source: SampleSource) => new Set((await readAll(source, WINDOW)).x)

describe('CampaignSamples', () => {
  it('returns the same samples for a round across restarts, and rereads them for the next round', async () => {
    using node = new Node(join(folder, 'node'), '0')
    for (let time = 0; time < 40; time++) node.addRow(0, time)
    const first = await getContent(await node.train(1))
    expect([first.training.count, first.heldOut.count]).toEqual([9, 8])

    node.addRow(0, 40)
    node.label(0, 1)
    expect(await getContent(await node.train(1))).toEqual(first)
    node.samples = node.createSamples()
    expect(await getContent(await node.train(1))).toEqual(first)
    node.samples = node.createSamples()
    expect(await getContent(await node.evaluate())).toEqual(first)
    expect((await node.train(2)).training.labels).toContain(1)
  })

  it('persists the sample record before training, but only for data that can change', async () => {
    using node = new Node(join(folder, 'node'), '0')
    for (let time = 0; time < 40; time++) node.addRow(0, time)
    await node.train(3)
    expect(JSON.parse(await readFile(join(folder, 'node.json'), 'utf8'))).toMatchObject({
      round: 3,
      border: 20_000,
      extent: { ends: { rows: 40, labels: 0 } },
    })
    const table = {
      featureColumns: ['a', 'b'],
      labelColumns: ['y'],
      classes: 0,
      path: '/data/rows.csv',
      rows: 4,
      rowsRead: 4,
    }
    const data = { ...table, features: new Float32Array(8), labels: new Float32Array(4) }
    const samples = new CampaignSamples(async () => await Promise.resolve(data), join(folder, 'file.json'))
    await samples.load({ ...evaluation, round: 1 }, manifest)
    expect(await readdir(folder)).not.toContain('file.json')
  })

  it('ignores a persisted split boundary that belongs to another data set', async () => {
    using node = new Node(join(folder, 'node'), '0')
    using other = new Node(join(folder, 'other'), '0')
    for (let time = 0; time < 40; time++) {
      node.addRow(0, 1000 + time)
      other.addRow(0, time)
    }
    const { border } = await other.train(1)
    await node.train(1)
    await copyFile(join(folder, 'node.json'), join(folder, 'other.json'))
    other.samples = other.createSamples()
    expect((await other.train(2)).border).toBe(border)
  })

  const device = fc.nat(1)
  const event = fc.oneof(
    { weight: 6, arbitrary: fc.record({ kind: fc.constant('row'), device, late: fc.nat(3) }) },
    // Late labels add older samples. If the tail split were recomputed, its boundary would move back in time.
    { weight: 6, arbitrary: fc.record({ kind: fc.constant('label'), device, late: fc.nat(80) }) },
    fc.record({ kind: fc.constant('deletion'), device, late: fc.nat(12) }),
    fc.record({ kind: fc.constant('restart'), device, late: fc.constant(0) }),
  )

  it('never holds out a sample that was trained on, despite late data, deletions and restarts', async () => {
    const rounds = fc.array(fc.array(event, { minLength: 5, maxLength: 40 }), {
      minLength: 3,
      maxLength: 6,
    })
    let run = 0
    let evaluated = 0
    await fc.assert(
      fc.property(rounds, async (events) => {
        using node = new Node(join(folder, `run-${run++}`), run % 3 === 0 ? '0' : undefined)
        const trained = new Set<number>()
        let time = 0
        while (time < 40) node.addRow(time % 2, (time += 1))
        for (const [index, all] of events.entries()) {
          for (const entry of all) node.applyEvent(entry, (time += 1))
          // A round with too few samples is rejected.
          const divided = await node.train(index + 1).catch(() => undefined)
          if (!divided) continue
          for (const number of await numbersIn(divided.training)) trained.add(number)
          node.addRow(0, time)
          if (index % 2 === 0) node.samples = node.createSamples()
          const { heldOut } = await node.evaluate()
          evaluated += heldOut.count
          expect(trained.intersection(await numbersIn(heldOut))).toEqual(new Set())
        }
      }),
      { numRuns: 15, seed: 25 },
    )
    expect(evaluated).toBeGreaterThan(50)
  })
})

describe('a data set that is not a table', () => {
  function setUp(changes: Partial<SampleSet> = {}) {
    const calls: string[] = []
    const reports: DataReport[] = []
    const notes: string[] = []
    const data: SampleSet = {
      prepare: async ({ round }) => await Promise.resolve(void calls.push(`prepare ${round}`)),
      divide: () => ({
        source: { count: 3, labels: Int32Array.of(5, 6, 7), fill: () => undefined },
        training: Uint32Array.of(0, 2),
        heldOut: Uint32Array.of(1),
        columns: 'layout',
      }),
      summarize: () => ({ samples: 2, columns: [], classes: [] }),
      getReport: () => ({ rows: 3, samples: 3, skipped: {}, notes: [...notes] }),
      close: () => void calls.push('close'),
      ...changes,
    }
    const read = async () => {
      calls.push('read')
      return await Promise.resolve(data)
    }
    return {
      samples: new CampaignSamples(read, undefined, (report) => reports.push(report)),
      calls,
      reports,
      notes,
    }
  }

  it.each([
    { what: 'static', changes: {}, later: [] },
    { what: 'growing', changes: { grows: true }, later: ['close', 'read', 'prepare 2'] },
    { what: 'stale', changes: { isStale: () => true }, later: ['close', 'read', 'prepare 2'] },
  ])('is closed before it is read again ($what)', async ({ changes, later }) => {
    const { samples, calls } = setUp(changes)
    const { training, heldOut } = await samples.load({ ...evaluation, round: 1 }, manifest)
    expect([training.labels, heldOut.labels]).toEqual([Int32Array.of(5, 7), Int32Array.of(6)])
    await samples.load({ ...evaluation, round: 2 }, manifest)
    expect(calls).toEqual(['read', 'prepare 1', ...later])
  })

  it('is reported and closed if it does not fit', async () => {
    const { samples, calls, reports } = setUp({
      divide: async () => await Promise.reject(new Error('no samples')),
    })
    await expect(samples.load({ ...evaluation, round: 1 }, manifest)).rejects.toThrow('no samples')
    expect([calls.at(-1), reports.length]).toEqual(['close', 1])
  })

  it('is reported again only if its report changes', async () => {
    const { samples, reports, notes } = setUp()
    await samples.load({ ...evaluation, round: 1 }, manifest)
    samples.updateReport()
    notes.push('the cache is full')
    samples.updateReport()
    expect(reports.map((report) => report.notes)).toEqual([[], ['the cache is full']])
  })
})

describe('a file that is sorted by label', () => {
  const classifier = aManifest({ input: [1], label: [], classes: 2 })

  async function load(holdoutSplit: HoldoutSplit, settings = {}, model = classifier) {
    const path = join(folder, 'rows.csv')
    const rows = Array.from({ length: 100 }, (_, row) => `${row},${Number(row >= 70)}\n`)
    await writeFile(path, `x,y\n${rows.join('')}`)
    const configuration = DatasetConfiguration.parse({ path, labelColumns: ['y'], ...settings })
    const samples = new CampaignSamples(async () => await readDataset(configuration))
    const { heldOut } = await samples.load({ ...evaluation, holdoutSplit }, model)
    return { heldOut: await readAll(heldOut, 1), report: samples.updateReport() }
  }

  it('gets a note with a Tail split, and none with a stratified split', async () => {
    expect((await load(HoldoutSplit.TAIL)).report.notes).toEqual([expect.stringContaining('sorted by label')])
    const { report, heldOut } = await load(HoldoutSplit.STRATIFIED)
    expect([report.notes, heldOut.count, [...heldOut.y].filter(Boolean).length]).toEqual([[], 30, 9])
  })

  it('is stratified the same way if an edge controller relays the split as random', async () => {
    const { heldOut } = await load(HoldoutSplit.STRATIFIED)
    expect((await load(HoldoutSplit.RANDOM, { stratified: true })).heldOut).toEqual(heldOut)
    expect((await load(HoldoutSplit.RANDOM)).heldOut).not.toEqual(heldOut)
  })

  it.each([
    { settings: { reread: 'EachRound' }, model: classifier, says: 'it is reread every round' },
    { settings: {}, model: aManifest({ input: [1], label: [1] }), says: 'needs exactly one class label' },
  ])('rejects a stratified split: $says', async ({ settings, model, says }) => {
    await expect(load(HoldoutSplit.STRATIFIED, settings, model)).rejects.toThrow(says)
  })
})
