// The audit of a Rows guarantee. These tests read neighboring files as a pod does, and check that
// a row or a group never fails the node, changes no other unit's samples, and moves the clipped sum by at most the norm.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import * as fc from 'fast-check'
import { afterAll, describe, expect, it } from 'vitest'

import type { DatasetConfiguration } from '#data-readers/configuration.ts'
import { aPng, createFolder, SIDE, writeFiles } from '#data-readers/folders/testing/folder.ts'
import { type Cell, FORMATS } from '#data-readers/formats/testing/files.ts'
import { aManifest } from '#data-readers/testing/models.ts'
import { readAll } from '#data-readers/testing/samples.ts'
import { UNCOVERED } from '#federation/privacy/uncovered.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { markScratch } from '#util/files/scratch.ts'
import { compileTraining } from '#training/compiler/compile.ts'
import { LocalTrainer, type SampleSource, type TrainingManifest } from '#training/index.ts'
import { readModel } from '#training/onnx/read.ts'
import { scriptSteps } from '#training/testing/scripted-steps.ts'

import type { GraphJob } from '../jobs.ts'
import { createDataReader } from '../thread/data-reader.ts'
import { CampaignSamples } from './campaign-samples.ts'

type Settings = Partial<DatasetConfiguration>
type Row = Record<string, Cell>

const NORM = 0.01
/** The runtime's noise covers this much more than the norm, for its rounding errors. */
const BOUND = NORM * (1 + 2 ** -10)
const MODEL = new URL('../../../libraries/training/testdata/regression.onnx', import.meta.url)
const compiled = await compileTraining(readModel(readFileSync(MODEL)), {
  loss: { type: 'MeanSquaredError' },
  optimizer: { type: 'SGD' },
  batchSize: 4,
  privacy: { clippingNorm: NORM, noiseMultiplier: 1 },
})
const trainer = await LocalTrainer.load(compiled)
afterAll(async () => await trainer.close())

const PLAIN = {
  featureColumns: ['a', 'b', 'c', 'k'],
  featureCategories: { k: ['u', 'v'] },
  labelColumns: ['y', 'z'],
}
const GROUPS = { groupBy: ['g'] }
const TIME = { time: { column: 't', format: 'Auto', timeZone: 'Europe/Berlin' } } as const
const WINDOW = { rows: 2, order: 'RowsFirst' } as const
const FORECAST = {
  ...GROUPS,
  featureColumns: ['a', 'b'],
  labelColumns: ['y'],
  window: WINDOW,
  ahead: 1,
  steps: 2,
}
const LONG = { ...FORECAST, ...TIME, longForm: { tagColumn: 'tag', valueColumn: 'value' } }

/** The guarantee protects the data set's groups, unless `groupBy` says otherwise. */
async function load(
  dir: string,
  settings: Settings,
  { manifest = trainer.manifest, groupBy = settings.groupBy ?? [] } = {},
) {
  using _scratch = markScratch(dir)
  rmSync(join(dir, '.state'), { recursive: true, force: true })
  mkdirSync(join(dir, '.state'))
  const dataset = JSON.stringify({ path: join(dir, 'data'), cacheBytes: 0, ...settings })
  const read = createDataReader(
    { dataset, dataFolder: dir, samplesFile: join(dir, '.state', 's.json') },
    () => {},
  )
  const guarantee = { samplingRate: 1, ...(groupBy.length > 0 && { groupBy }) }
  const job = {
    holdoutFraction: 0.25,
    holdoutSplit: HoldoutSplit.RANDOM,
    campaignSeed: 1,
    graphs: { manifest: '' },
    rows: { guarantee },
  } as GraphJob
  const samples = new CampaignSamples(read)
  const { training, heldOut, columns } = await samples.load(job, manifest)
  const trained = await listUnits(training, manifest)
  const units = [...trained, ...(await listUnits(heldOut, manifest)).map((unit) => `held out ${unit}`)]
  return { training, trained, units, columns, report: samples.updateReport() }
}

/** Describes each unit by all its samples. */
async function listUnits(source: SampleSource, { input }: TrainingManifest): Promise<string[]> {
  const width = input.shape.slice(1).reduce((product, size) => product * size)
  const { x, y, count } = await readAll(source, width)
  const getRow = (values: typeof y, at: number) =>
    values.subarray((at * values.length) / count, ((at + 1) * values.length) / count)
  const samples = Array.from(
    { length: count },
    (_, at) => `${getRow(x, at).join()}:${getRow(y, at).join()}:${source.weights?.[at]}`,
  )
  const units = Map.groupBy(samples, (_, at) => source.protectedGroups?.[at] ?? at)
  return [...units.values()].map((unit) => unit.sort().join(' '))
}

type Loaded = Awaited<ReturnType<typeof load>>

/** The clipped sum of a step that samples every unit. */
async function sumUp({ training, trained }: Loaded): Promise<number[]> {
  let found: number[] = []
  const steps = scriptSteps([[...trained.keys()]], { addNoise: (sum) => void (found = [...sum]) })
  const parameters = new Float32Array(compiled.initialParameters.buffer)
  const privacy = { ...steps, samplingRate: 1 }
  await trainer.trainEpochs({ parameters, samples: training, epochs: 1, learningRate: 1, seed: 1, privacy })
  return found
}

function subtract(units: readonly string[], others: readonly string[]): string[] {
  const rest = [...units]
  for (const other of others) if (rest.includes(other)) rest.splice(rest.indexOf(other), 1)
  return rest
}

function expectOneMore(smaller: Loaded, larger: Loaded): void {
  expect(subtract(smaller.units, larger.units)).toEqual([])
  expect(subtract(larger.units, smaller.units).slice(1)).toEqual([])
  expect(larger.columns).toBe(smaller.columns)
}

/** Adds a unit in two versions, scattered among the other rows. Returns the largest move of the sum, in norms. */
async function audit<Item>(
  { others, unit, numRuns }: { others: fc.Arbitrary<Item[]>; unit: fc.Arbitrary<Item[]>; numRuns: number },
  read: (items: readonly Item[]) => Promise<Loaded>,
): Promise<number> {
  let largest = 0
  const distance = (one: number[], other: number[]) =>
    Math.hypot(...one.map((value, at) => value - other[at]!))
  const property = fc.property(others, unit, unit, fc.nat(5), async (items, first, second, step) => {
    const add = (extra: Item[]) =>
      extra.reduce((all, item, at) => all.toSpliced(at * (step + 1) + (step % 2), 0, item), items)
    const without = await read(items)
    const base = await sumUp(without)
    const sums: number[][] = []
    for (const extra of [first, second]) {
      const loaded = await read(add(extra))
      expectOneMore(without, loaded)
      sums.push(await sumUp(loaded))
    }
    const moves = sums.map((sum) => distance(sum, base))
    expect(Math.max(...moves)).toBeLessThanOrEqual(BOUND)
    expect(distance(sums[0]!, sums[1]!)).toBeLessThanOrEqual(2 * BOUND)
    largest = Math.max(largest, ...moves)
  })
  await fc.assert(property, { numRuns, endOnFailure: true })
  return largest / NORM
}

const mostly = (usual: fc.Arbitrary<Cell>, ...odd: Cell[]) =>
  fc.oneof({ arbitrary: usual, weight: 10 }, fc.constantFrom(...odd))
const number = mostly(fc.nat(9), null, 1e6)
const untidy = mostly(number, 'n/a', 'text', '1.234', '1,234', '0,5', 'y', 'a\r1', '"')
const listRows = (
  ids: (string | null)[],
  cell: fc.Arbitrary<Cell>,
  maxLength: number,
): fc.Arbitrary<Row[]> => {
  const minute = fc.nat(11).map((at) => `2026-10-25 0${1 + (at % 3)}:${at >> 2}0`)
  const row = fc.record<Row>({
    ...Object.fromEntries(['a', 'b', 'c', 'y', 'z'].map((name) => [name, cell])),
    k: mostly(fc.constantFrom('u', 'v'), 'w', null),
    w: mostly(fc.nat(2), -1, null),
    g: fc.constantFrom(...ids),
    t: mostly(minute, 'soon', '2026-10-25', '2026102501'),
  })
  return fc.array(row, { maxLength, size: 'max' })
}
/** The new group has two spellings, and so has one of the others. */
const createCases = ({ groupBy }: Settings, cell: fc.Arbitrary<Cell>) => ({
  others: listRows(['p', 'P', 'q', 'r', null], cell, 24),
  unit: groupBy ? listRows(['new', 'NEW'], cell, 10) : listRows(['p'], cell, 1),
})

const COLUMNS = ['a', 'b', 'c', 'k', 'y', 'z', 'w', 'g', 't']
const toLine = (cells: Cell[]): string => `${cells.map((cell) => cell ?? '').join(';')}\n`
const toWide = (rows: readonly Row[]): string =>
  [COLUMNS, ...rows.map((row) => COLUMNS.map((name) => row[name] ?? null))].map(toLine).join('')
/** The new group alone spells a tag exactly, which must not displace the others' spelling. */
const toLong = (rows: readonly Row[]): string =>
  [
    ['t', 'g', 'tag', 'value'],
    ...rows.flatMap(({ t = null, g = null, ...values }) =>
      ['a', 'b', 'y'].map((tag) => [t, g, tag === 'b' && g !== 'new' ? 'B' : tag, values[tag] ?? null]),
    ),
  ]
    .map(toLine)
    .join('')

describe('neighboring CSV files', () => {
  it.each<{ name: string; settings: Settings }>([
    { name: 'rows', settings: PLAIN },
    { name: 'rows with times and weights', settings: { ...PLAIN, ...TIME, weightColumn: 'w' } },
    { name: 'rows with rules', settings: { ...PLAIN, columns: [{ name: '*' }], where: { k: ['u'] } } },
    { name: 'groups', settings: { ...PLAIN, ...GROUPS } },
    { name: 'groups with forecasts in file order', settings: FORECAST },
    {
      name: 'groups with forecasts and gaps',
      settings: { ...FORECAST, ...TIME, window: { ...WINDOW, maximumGapSeconds: 3000 } },
    },
    {
      name: 'groups with thinned windows',
      settings: { ...FORECAST, window: { ...WINDOW, everySeconds: 2 } },
    },
    {
      name: 'groups with steps and held values',
      settings: {
        ...FORECAST,
        ...TIME,
        stepSeconds: 1200,
        columns: [{ name: '*', carryForwardSeconds: 3600 }],
      },
    },
    { name: 'groups in long form', settings: { ...LONG, optionalColumns: ['b'] } },
  ])('differ by one of their $name', async ({ settings }) => {
    const dir = createFolder()
    const largest = await audit({ ...createCases(settings, untidy), numRuns: 15 }, async (rows) => {
      writeFileSync(join(dir, 'data'), (settings.longForm ? toLong : toWide)(rows))
      return await load(dir, settings)
    })
    expect(largest).toBeCloseTo(1, 2)
  })

  it('differ by one group that has a file of its own', async () => {
    const dir = createFolder()
    const settings = { ...FORECAST, path: join(dir, 'data', '*.csv') }
    const largest = await audit({ ...createCases(settings, untidy), numRuns: 10 }, async (rows) => {
      rmSync(join(dir, 'data'), { recursive: true, force: true })
      const files = [...Map.groupBy(rows, ({ g }) => g).values()].map(
        (own) => [`data/${String(own[0]?.['g'])}.csv`, toWide(own)] as const,
      )
      writeFiles(dir, { ...Object.fromEntries(files), 'data/none.csv': '\n' })
      return await load(dir, settings)
    })
    expect(largest).toBeCloseTo(1, 2)
  })
})

describe.each(Object.entries(FORMATS))('neighboring files in %s', (_format, write) => {
  it.each([PLAIN, FORECAST])('differ by one unit with %j', async (settings) => {
    const dir = createFolder()
    const { others, unit } = createCases(settings, number)
    await audit({ others: others.filter(({ length }) => length > 0), unit, numRuns: 2 }, async (rows) => {
      write(
        join(dir, 'data'),
        Object.fromEntries(COLUMNS.map((name) => [name, rows.map((row) => row[name] ?? null)])),
      )
      return await load(dir, settings)
    })
  })
})

describe('a bad row', () => {
  const CLASSES = aManifest({ input: [2], label: [], classes: 2 })
  const TOKENS = {
    ...CLASSES,
    input: { ...CLASSES.input, integers: [{ first: 0, count: 1, minimum: 0, maximum: 3 }] },
  }
  const BASE = { featureColumns: ['a', 'k'], featureCategories: { k: ['u', 'v'] }, labelColumns: ['y'] }

  it.each<{ data: string; settings?: Settings; skipped: object; samples?: number; note?: string }>([
    { data: 'a,k,y\n', skipped: {} },
    { data: '', skipped: { emptyFile: 1 } },
    {
      data: 'a,k,y\n1,u,\n1,u,\n1,u,1\n',
      skipped: { missingLabel: 2 },
      samples: 1,
      note: '2 of 3 rows are skipped',
    },
    { data: 'a,k,y\n1,u,2\n1,u,0.5\n', skipped: { unknownLabel: 2 } },
    { data: 'a,k,y\n1,u,maybe\n', settings: { labelClasses: ['no', 'yes'] }, skipped: { unknownLabel: 1 } },
    { data: 'a,k,y\n1,u,-1\n', settings: { ignoredLabels: [-1] }, skipped: { ignoredLabel: 1 } },
    { data: 'a,k,y\n,u,1\n1,w,1\n4,u,1\n', skipped: { missingValue: 3 } },
    {
      data: 'a,k,y\n1,w,1\n',
      settings: { optionalColumns: ['k'] },
      skipped: {},
      samples: 1,
      note: '1 unknown categories',
    },
    {
      data: 'a,k,y,g\n1,u,1,\n1,u,1,NULL\n1,u,1,#4\n1,u,1,Unknown\n1,u,1,-1\n',
      settings: { ...GROUPS, missing: [-1] },
      skipped: { missingGroup: 4 },
      samples: 1,
    },
    { data: '1,"y":1}\n{"a":1,"k":"u","y":1}\n', skipped: { brokenLine: 1 }, samples: 1 },
    { data: 'a,k,y\n1,u,1\n', settings: { where: { k: ['v'] } }, skipped: { filtered: 1 } },
    { data: '{"a":1,"y":1}\n', skipped: { missingValue: 1 } },
    { data: '{"a":{"b":1},"k":[],"y":1}\n{"a":1,"k":"u","y":1}\n', skipped: { missingValue: 1 }, samples: 1 },
    {
      data: '{"a":[1,2],"k":"u","y":1}\n{"a":[1],"k":"u","y":1}\n',
      settings: { padding: { a: { size: 1 } } },
      skipped: { missingValue: 1 },
      samples: 1,
    },
  ])(
    'is counted, and does not fail the node: $data',
    async ({ data, settings, skipped, samples = 0, note = '' }) => {
      const { report, units } = await load(
        createFolder({ data }),
        { ...BASE, ...settings },
        { manifest: TOKENS },
      )
      expect([report.skipped, report.samples, units.length]).toEqual([skipped, samples, samples])
      expect(report.notes.join()).toContain(note)
    },
  )

  it('does not decide whether the times of day of others are hours', async () => {
    const time = { ...TIME.time, timeOfDayColumn: 'h' }
    const settings = { ...FORECAST, time, window: { ...WINDOW, maximumGapSeconds: 600 } }
    const data = `a,b,y,g,t,h\n${[1, 2, 3, 4].map((hour) => `1,2,3,p,2026-01-01,${hour}\n`).join('')}`
    const larger = await load(createFolder({ data: `${data}1,2,3,q,2026-01-01,0130\n` }), settings)
    expectOneMore(await load(createFolder({ data }), settings), larger)
    expect([larger.units, larger.report.notes.join()]).toEqual([[], expect.stringContaining('write 00:15')])
  })
})

describe('a node', () => {
  it.each<{ settings: Settings; groupBy?: string[]; want: string }>([
    {
      settings: GROUPS,
      groupBy: ['visit'],
      want: 'has groupBy ["g"], but privacy.guarantee.rows.groupBy is ["visit"]',
    },
    { settings: {}, groupBy: ['g'], want: 'has no groupBy' },
    { settings: { labels: { type: 'Folder' } }, groupBy: ['g'], want: 'has no groupBy' },
    { settings: FORECAST, groupBy: [], want: 'the guarantee protects one row' },
    { settings: { longForm: LONG.longForm }, want: 'the guarantee protects one row' },
    { settings: { ...GROUPS, reread: 'EachRound' }, want: 'reread' },
    { settings: { ...GROUPS, labelsFrom: { file: 'y', withinSeconds: 1 } }, want: 'delayed labels' },
    { settings: { csv: { skipLines: [5] } }, want: 'csv.skipLines' },
    { settings: { csv: { header: COLUMNS } }, want: 'set csv.delimiter' },
  ])('rejects $settings before it opens a file', async ({ settings, groupBy, want }) => {
    await expect(load(createFolder(), { ...PLAIN, ...settings }, { groupBy })).rejects.toMatchObject({
      reason: 'DatasetNotProtected',
      message: expect.stringContaining(want) as unknown,
    })
  })

  it('rejects files whose headers disagree on the order of unnamed features', async () => {
    const dir = createFolder({ '1.csv': 'a,b,c,d,y,z\n', '2.csv': 'b,a,c,d,y,z\n' })
    await expect(load(dir, { path: join(dir, '*.csv'), labelColumns: ['y', 'z'] })).rejects.toThrow(
      UNCOVERED.fileOrder,
    )
  })

  it('holds out about the fraction of its groups, and keeps all spellings of an id together', async () => {
    const rows = Array.from(
      { length: 2000 },
      (_, at) => `1,1,1,u,1,1,${at >> 1}${at % 2 === 0 ? '' : '.0'}\n`,
    )
    const { trained, units } = await load(createFolder({ data: `a,b,c,k,y,z,g\n${rows.join('')}` }), {
      ...PLAIN,
      ...GROUPS,
    })
    expect(units).toHaveLength(1000)
    expect(trained.length / 1000).toBeCloseTo(0.75, 1)
  })
})

describe('images with a label table', () => {
  const manifest = aManifest({ input: [1, SIDE, SIDE], label: [], classes: 2 })
  const read = async (rows: readonly string[], groupBy = ['g']): Promise<Loaded> => {
    const images = rows.map((row) => [row.split(',')[0] ?? '', aPng(row.length)] as const)
    const dir = createFolder({
      ...Object.fromEntries(images),
      'labels.csv': `file,y,g\n${rows.join('\n')}\n`,
    })
    const labels = { type: 'Table', file: 'labels.csv' } as const
    return await load(
      dir,
      { ...GROUPS, labels, labelColumns: ['y'], image: {}, path: `${dir}/*.png` },
      { manifest, groupBy },
    )
  }
  const others = ['a.png,0,p', 'bb.png,1,P', 'c.png,1,q', 'd.png,,q', 'e.png,1,']

  it.each([[['x.png,1,n', 'y.png,0,N']], [['x.png,7,n']], [['x.png,text,n']]])(
    'differ by the group %j',
    async (group) => {
      const smaller = await read(others)
      expect(smaller.units).toHaveLength(2)
      expectOneMore(smaller, await read([...group, ...others]))
    },
  )

  it('differ by one file', async () => {
    expectOneMore(await read(others, []), await read([...others, 'x.png,1,p'], []))
  })

  it('may all lack a label', async () => {
    expect((await read(['a.png,,p'])).report).toMatchObject({ samples: 0, skipped: { noLabel: 1 } })
  })

  it('are rejected if two groups claim one file', async () => {
    await expect(read([...others, 'a.png,0,n'])).rejects.toThrow(UNCOVERED.sharedName)
  })
})
