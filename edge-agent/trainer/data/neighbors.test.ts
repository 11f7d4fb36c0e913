// A Rows guarantee assumes that one more row adds one sample, and that with Tail it moves at most one other sample to the
// training set. These tests read and split such neighboring data sets as a pod does, and compare their samples.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import type { DatasetConfiguration } from '#data-readers/configuration.ts'
import { aPng, createFolder, SIDE, writeFiles } from '#data-readers/folders/testing/folder.ts'
import { type Cell, FORMATS } from '#data-readers/formats/testing/files.ts'
import { aManifest } from '#data-readers/testing/models.ts'
import { readAll } from '#data-readers/testing/samples.ts'
import { resolveProtection } from '#federation/privacy/settings-from-spec.ts'
import { UNCOVERED } from '#federation/privacy/uncovered.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { markScratch } from '#util/files/scratch.ts'
import type { SampleSource, TrainingManifest } from '#training/index.ts'

import type { GraphJob } from '../jobs.ts'
import { createDataReader } from '../thread/data-reader.ts'
import { CampaignSamples } from './campaign-samples.ts'

type Split = 'Tail' | 'Random'
type Settings = Partial<DatasetConfiguration>
interface Sides {
  readonly training: readonly string[]
  readonly heldOut: readonly string[]
  readonly countForMinRows: number
  readonly uncovered: readonly string[]
}

const SPLITS: readonly Split[] = ['Tail', 'Random']
const TABLE = aManifest({ input: [2], label: [1] })
const IMAGES = aManifest({ input: [1, SIDE, SIDE], label: [], classes: 2 })
const NAMED = { featureColumns: ['a', 'b'] }
const TIME = { time: { column: 't', format: 'Auto', timeZone: 'Europe/Berlin' } } as const

function aJob(split: Split, revision?: number): GraphJob {
  const rows = { minRows: 12, maximumNorm: 1 }
  const spec = {
    dataset: 'd',
    aggregation: {},
    training: { batchSize: 2, epochs: 1, seed: 1 },
    privacy: { guarantee: { type: 'Rows', epsilon: 4, delta: 1e-5, maxRounds: 1, rows } as const },
    evaluation: { holdoutFraction: 0.25, split },
  }
  return {
    holdoutFraction: 0.25,
    campaignSeed: 1,
    graphs: { manifest: '' },
    holdoutSplit: split === 'Tail' ? HoldoutSplit.TAIL : HoldoutSplit.RANDOM,
    rows: { guarantee: resolveProtection(spec, revision)?.guarantee },
  } as GraphJob
}

async function load(dir: string, settings: Settings, job: GraphJob, manifest = TABLE): Promise<Sides> {
  using _scratch = markScratch(dir)
  rmSync(join(dir, '.state'), { recursive: true, force: true })
  mkdirSync(join(dir, '.state'))
  const dataset = JSON.stringify({ path: join(dir, 'data'), labelColumns: ['y'], cacheBytes: 0, ...settings })
  const read = createDataReader(
    { dataset, dataFolder: dir, samplesFile: join(dir, '.state', 's.json') },
    () => {},
  )
  const samples = new CampaignSamples(read)
  const { training, heldOut, countForMinRows } = await samples.load(job, manifest)
  const { notes } = samples.updateReport()
  const uncovered = Object.values(UNCOVERED).filter((text) => notes.some((note) => note.endsWith(text)))
  return {
    training: await list(training, manifest),
    heldOut: await list(heldOut, manifest),
    countForMinRows,
    uncovered,
  }
}

async function list(source: SampleSource, { input }: TrainingManifest): Promise<string[]> {
  const width = input.shape.slice(1).reduce((product, size) => product * size)
  const { x, y, count } = await readAll(source, width)
  return Array.from(
    { length: count },
    (_, at) => `${x.subarray(at * width, (at + 1) * width).join()}:${y[at]}`,
  )
}

function subtract(samples: readonly string[], others: readonly string[]): string[] {
  const rest = [...samples]
  for (const other of others) if (rest.includes(other)) rest.splice(rest.indexOf(other), 1)
  return rest
}

function expectNeighbors(smaller: Sides, larger: Sides, split: Split): void {
  const gained = subtract(larger.heldOut, smaller.heldOut)
  const lost = subtract(smaller.heldOut, larger.heldOut)
  const trained = subtract(larger.training, smaller.training)
  expect(subtract(smaller.training, larger.training)).toEqual([])
  if (split === 'Tail' && lost.length > 0)
    expect([lost, gained.length, trained.length]).toEqual([trained, 1, 1])
  else expect([lost, [...gained, ...trained].slice(1)]).toEqual([[], []])
}

/**
 * Adds `extra` to the items at `place`. Returns false if the guarantee does not cover the pair: a data set has a warning
 * that says so, or is rejected. A rejection fails the test unless a campaign of release 0.3.0 rejects the data too.
 */
async function compare<Item>(
  { items, extra, place, split }: { items: Item[]; extra: Item; place: number; split: Split },
  read: (items: readonly Item[], job: GraphJob) => Promise<Sides>,
): Promise<boolean> {
  const readCovered = async (given: Item[]): Promise<Sides | undefined> => {
    try {
      const sides = await read(given, aJob(split))
      return sides.uncovered.length === 0 ? sides : undefined
    } catch (error) {
      if (!(error instanceof TrainingFailure)) throw error
      await expect(read(given, aJob(split, 0)), error.message).rejects.toThrow(TrainingFailure)
      return undefined
    }
  }
  const smaller = await readCovered(items)
  const larger = await readCovered(items.toSpliced(place % (items.length + 1), 0, extra))
  if (!smaller || !larger) return false
  expectNeighbors(smaller, larger, split)
  return true
}

/** Returns the share of the pairs that were compared. */
async function checkNeighbors<Item>(
  { item, extra = item, numRuns }: { item: fc.Arbitrary<Item>; extra?: fc.Arbitrary<Item>; numRuns: number },
  read: (items: readonly Item[], job: GraphJob) => Promise<Sides>,
): Promise<number> {
  const pair = fc.record({
    items: fc.array(item, { minLength: 16, maxLength: 30 }),
    extra,
    place: fc.oneof(fc.nat(30), fc.constant(0)),
    split: fc.constantFrom(...SPLITS),
  })
  let compared = 0
  const property = fc.property(pair, async (given) => {
    compared += Number(await compare(given, read))
  })
  await fc.assert(property, { numRuns, endOnFailure: true })
  return compared / numRuns
}

function readLines(header: string, settings: Settings) {
  const dir = createFolder()
  return async (lines: readonly string[], job: GraphJob): Promise<Sides> => {
    writeFileSync(join(dir, 'data'), `${header}${lines.join('\n')}\n`)
    return await load(dir, settings, job)
  }
}

/** Few values, so that equal rows and equal times are common. */
const small = fc.nat(3)
const row = fc.record<Record<string, Cell>>({
  a: small,
  b: small,
  y: small,
  g: fc.constantFrom('p', 'q', 'P'),
  t: fc.constantFrom('2026-10-24', '2026-10-25 02:10', '2026-10-25 02:40', '2026-10-25 04:00'),
})

describe.each(Object.entries(FORMATS))('%s', (_format, write) => {
  it.each([{}, { groupBy: ['g'] }, { ...TIME, groupBy: ['g'] }])(
    'changes by one row with %j',
    async (keys) => {
      const dir = createFolder()
      const share = await checkNeighbors({ item: row, numRuns: 5 }, async (rows, job) => {
        const columns = ['a', 'b', 'y', 'g', 't'].map(
          (name) => [name, rows.map((each) => each[name] ?? null)] as const,
        )
        write(join(dir, 'data'), Object.fromEntries(columns))
        return await load(dir, { ...NAMED, ...keys }, job)
      })
      expect(share).toBe(1)
    },
  )
})

describe('untidy text', () => {
  /** In a form, each # becomes a number. */
  const toLines = (...forms: string[]) =>
    fc
      .tuple(fc.constantFrom(...forms), fc.array(fc.nat(9), { minLength: 4, maxLength: 4 }))
      .map(([form, numbers]) =>
        numbers.reduce<string>((text, number) => text.replace('#', `${number}`), form),
      )
  const mostly = (usual: string, ...others: string[]) =>
    fc.oneof({ arbitrary: toLines(usual), weight: 8 }, toLines(...others))

  it.each<{ name: string; header: string; usual: string; odd: string[]; settings?: Settings }>([
    {
      name: 'totals',
      header: 'n,a,b,y\n',
      usual: 'x,#,#,#',
      odd: ['sum,#,#,#', 'mean,#,#,#', ',Subtotal,#,#'],
    },
    { name: 'short rows', header: 'a,b,y,n\n', usual: '#,#,#,x', odd: ['#,#,#'] },
    { name: 'an unnamed last column', header: 'a,b,y,\n', usual: '#,#,#,', odd: ['#,#,#,x'] },
    {
      name: 'stray quotes',
      header: 'a,b,y,n\n',
      usual: '#,#,#,x',
      odd: ['#,#,#,"x', '#,#,#,5"', '#,#,#,"x\nx"'],
    },
    { name: 'a header in a comment', header: '% n,a,b,y\n', usual: 'x,#,#,#', odd: ['%x,#,#,#'] },
    {
      name: 'a declared header',
      header: '',
      usual: 'x,#,#,#',
      odd: ['5",#,#,#'],
      settings: { ...NAMED, csv: { header: ['n', 'a', 'b', 'y'] } },
    },
  ])('changes by one line with $name', async ({ header, usual, odd, settings = NAMED }) => {
    const lines = { item: mostly(usual, ...odd), extra: toLines(usual, ...odd), numRuns: 40 }
    expect(await checkNeighbors(lines, readLines(header, settings))).toBeGreaterThan(0.5)
  })

  it.each([
    { name: 'order', odd: '{"b":#,"a":#,"y":#}', settings: {} },
    {
      name: 'spelling',
      odd: '{"a":#,"B":#,"y":#}',
      settings: { featureColumns: ['a', 'B'], optionalColumns: ['B'] },
    },
  ])(
    'lets no JSON line set the $name of the fields of others without a warning',
    async ({ odd, settings }) => {
      const usual = '{"a":#,"b":#,"y":#}'
      const lines = { item: toLines(usual), extra: toLines(usual, usual, odd), numRuns: 40 }
      expect(await checkNeighbors(lines, readLines('', settings))).toBeGreaterThan(0.25)
    },
  )

  it('changes by one sample in long form', async () => {
    const dir = createFolder()
    const settings = { ...NAMED, ...TIME, groupBy: ['g'], longForm: { tagColumn: 'k', valueColumn: 'v' } }
    const read = async (samples: readonly number[], job: GraphJob): Promise<Sides> => {
      const toKeys = (sample: number): string => `2026-01-0${1 + (sample % 3)},g${Math.floor(sample / 3)}`
      const lines = samples.flatMap((sample) =>
        ['a', 'b', 'y'].map((tag) => `${toKeys(sample)},${tag},${sample}\n`),
      )
      writeFileSync(join(dir, 'data'), `t,g,k,v\n${lines.join('')}`)
      return await load(dir, settings, job)
    }
    expect(await checkNeighbors({ item: fc.integer({ min: 0, max: 59 }), numRuns: 10 }, read)).toBe(1)
  })
})

describe('input that the guarantee does not cover', () => {
  const toText = (toLine: (at: number) => string): string =>
    Array.from({ length: 30 }, (_, at) => `${toLine(at)}\n`).join('')
  const json = toText((at) => `{"a":${at},"b":1,"y":2}`)
  const csv = `a,b,y\n${toText((at) => `${at},1,2`)}`
  const swapped = 'b,a,y\n7,8,9\n'

  it.each<{ name: string; files: Record<string, string>; settings?: Settings; want?: string }>([
    {
      name: 'everySeconds',
      files: { data: `a,b,y,g\n${toText((at) => `${at},1,2,g${at % 2}`)}` },
      settings: { ...NAMED, groupBy: ['g'], window: { rows: 1, order: 'RowsFirst', everySeconds: 2 } },
    },
    { name: 'skipLines', files: { data: csv }, settings: { csv: { skipLines: [5] } } },
    {
      name: 'mixed spellings',
      files: { data: `{"a":7,"B":8,"y":9}\n${json}` },
      settings: { ...NAMED, optionalColumns: ['b'] },
      want: UNCOVERED.fieldSpelling,
    },
    { name: 'a mixed order', files: { data: `{"b":7,"a":8,"y":9}\n${json}` }, want: UNCOVERED.fieldOrder },
    {
      name: 'a mixed order of named fields',
      files: { data: `{"b":7,"a":8,"y":9}\n${json}` },
      settings: NAMED,
    },
    {
      name: 'a one-row first file',
      files: { 'data/1.csv': swapped, 'data/2.csv': csv },
      want: UNCOVERED.columnOrder,
    },
    {
      name: 'a one-row first file with named columns',
      files: { 'data/1.csv': swapped, 'data/2.csv': csv },
      settings: NAMED,
    },
    { name: 'a two-row first file', files: { 'data/1.csv': `${swapped}4,5,6\n`, 'data/2.csv': csv } },
  ])(
    'has the samples of release 0.3.0, and a note if only the data shows it: $name',
    async ({ files, settings = {}, want }) => {
      const dir = createFolder(files)
      const all = { ...settings, ...(!files['data'] && { path: join(dir, 'data', '*.csv') }) }
      const old = await load(dir, all, aJob('Tail', 0))
      const now = await load(dir, all, aJob('Tail'))
      expect([...now.training, ...now.heldOut].sort()).toEqual([...old.training, ...old.heldOut].sort())
      expect([old.uncovered, now.uncovered]).toEqual([[], want ? [want] : []])
    },
  )
})

describe('guesses from other lines', () => {
  const pad = (number: number): string => String(number).padStart(2, '0')
  const repeat = (toLines: (at: number) => string): string =>
    Array.from({ length: 48 }, (_, at) => toLines(at)).join('')
  const toSample = (keys: string, value: number): string =>
    ['a', 'b', 'y'].map((tag) => `${keys},${tag},${value}\n`).join('')
  /** Two days of hourly samples in long form. */
  const hourly = (header: string, toKeys: (day: string, hour: number) => string): string =>
    `${header},k,v\n${repeat((at) => toSample(toKeys(pad(1 + Math.floor(at / 24)), at % 24), at))}`
  const long = { ...NAMED, ...TIME, longForm: { tagColumn: 'k', valueColumn: 'v' } }
  const stepped = { ...long, longForm: { ...long.longForm, stepSeconds: 3600 } }
  const withClock = { ...stepped, time: { ...TIME.time, timeOfDayColumn: 'time' } }
  const compact = hourly('t', (day, hour) => `202601${day}${pad(hour)}`)
  const dated = hourly('t,time', (day, hour) => `2026-01-${day},${pad(hour)}:00`)
  const autumn = (toOffset: (at: number) => string): string =>
    `t,k,v\n${repeat((at) => toSample(`2026-10-25T02:${pad((at % 24) * 2)}:00${toOffset(at)}`, at))}`
  const numbered = (toNumber: (hour: number) => string): string =>
    hourly('t,time', (day, hour) => `2026-01-${day},${toNumber(hour)}`)

  it.each<{ name: string; data: string; settings: Settings; want?: keyof typeof UNCOVERED; count?: number }>([
    { name: 'hours', data: numbered(String), settings: withClock },
    { name: 'hhmm', data: numbered((hour) => `${pad(hour)}15`), settings: withClock },
    {
      name: 'short hhmm',
      data: numbered((hour) => `${hour * 100 + 15}`),
      settings: withClock,
      want: 'shortTimes',
    },
    {
      name: 'hours that one row turns into minutes in wide form',
      data: `a,b,y,t,time\n${repeat((at) => `${at},1,2,2026-01-01,${['0130', '1', '2'][at] ?? '00:30'}\n`)}`,
      settings: { ...NAMED, time: withClock.time },
      want: 'shortTimes',
    },
    { name: 'guessed yyyymmddhh', data: compact, settings: stepped, want: 'compactTimes' },
    {
      name: 'declared yyyymmddhh',
      data: compact,
      settings: { ...stepped, time: { ...TIME.time, format: 'Compact' } },
    },
    { name: 'a guessed time column', data: dated, settings: long, want: 'timeOfDay' },
    { name: 'a declared time column', data: dated, settings: withClock },
    {
      name: 'a time column in guessed long form',
      data: dated.replace('k,v', 'tag,value'),
      settings: { ...NAMED, ...TIME },
      want: 'timeOfDay',
    },
    {
      name: 'a time column beside whole timestamps',
      data: hourly('t,time', (day, hour) => `2026-01-${day} ${pad(hour)}:30,08:00`),
      settings: long,
    },
    ...['2026-12-01 08:07,08:07', '2026-12-01,0807'].map((keys) => ({
      name: `a time column that ${keys} rules out`,
      data: `t,time,g,k,v\n${repeat((at) => toSample(`2026-01-${pad(1 + (at % 24))},08:00,g${at}`, at))}${toSample(`${keys},g0`, 99)}`,
      settings: { ...long, groupBy: ['g'] },
      want: 'timeOfDay' as const,
      count: 49,
    })),
    { name: 'a repeated hour', data: autumn(() => ''), settings: long, want: 'clockChange' },
    {
      name: 'a repeated hour with offsets',
      data: autumn((at) => (at < 24 ? '+02:00' : '+01:00')),
      settings: long,
    },
    {
      name: "two spellings of a group's id",
      data: hourly('g,t', (day, hour) => `p,2026-01-${day} ${pad(hour)}:00`).replaceAll(
        /^p(.*):00,y/gm,
        'P$1:30,y',
      ),
      settings: { ...stepped, groupBy: ['g'] },
      want: 'groupSpelling',
    },
    {
      name: 'a return in every row',
      data: `a,b,y,n\n${repeat((at) => `${at},1\r,2,x\n`)}`,
      settings: NAMED,
      want: 'strayBytes',
    },
    {
      name: 'a return in one row',
      data: `a,b,y,n\n${repeat((at) => `${at},1${at === 9 ? '\r' : ''},2,x\n`)}`,
      settings: NAMED,
      want: 'strayBytes',
    },
    { name: 'CRLF', data: `a,b,y\r\n${repeat((at) => `${at},1,2\r\n`)}`, settings: NAMED },
  ])(
    'keep the samples of release 0.3.0, and warn if they apply: $name',
    async ({ data, settings, want, count = 48 }) => {
      const dir = createFolder({ data })
      const old = await load(dir, settings, aJob('Tail', 0))
      const now = await load(dir, settings, aJob('Tail'))
      const samples = [...now.training, ...now.heldOut].sort()
      expect(samples).toHaveLength(count)
      expect(samples).toEqual([...old.training, ...old.heldOut].sort())
      expect([old.uncovered, now.uncovered]).toEqual([[], want ? [UNCOVERED[want]] : []])
    },
  )
})

describe('folders', () => {
  it('change by one image, even if others are copies of it', async () => {
    const dir = createFolder()
    const settings = {
      labels: { type: 'Folder' } as const,
      labelColumns: [],
      labelClasses: ['red', 'green'],
      image: {},
      path: `${dir}/**/*`,
      files: '**/*',
    }
    const image = fc.record({ name: fc.uuid({ version: 4 }), pixel: fc.nat(9) })
    const share = await checkNeighbors({ item: image, numRuns: 6 }, async (images, job) => {
      for (const name of settings.labelClasses) rmSync(join(dir, name), { recursive: true, force: true })
      for (const { name, pixel } of images)
        writeFiles(dir, { [`${pixel % 2 === 0 ? 'red' : 'green'}/${name}.png`]: aPng(pixel) })
      return await load(dir, settings, job, IMAGES)
    })
    expect(share).toBe(1)
  })
})

describe('the number of samples', () => {
  const toRows = (count: number, first = 0): string[] =>
    Array.from({ length: count }, (_, at) => `${first + at},1,1`)

  it('counts for minRows as in release 0.3.0, whatever is drawn', async () => {
    const read = readLines('a,b,y\n', {})
    const all: Sides[] = []
    for (let first = 0; first < 160; first += 16) all.push(await read(toRows(16, first), aJob('Random')))
    expect(all.some(({ training }) => training.length < 12)).toBe(true)
    expect(all.map(({ countForMinRows }) => countForMinRows)).toEqual(all.map(() => 12))
  })

  it('is about the fraction with Random, even if all rows are equal', async () => {
    const { heldOut } = await readLines('a,b,y\n', {})(new Array<string>(2000).fill('1,1,1'), aJob('Random'))
    expect(heldOut.length / 2000).toBeCloseTo(0.25, 1)
  })

  it('is that of a node with minRows with Tail, unless the campaign started under release 0.3.0', async () => {
    const read = readLines('a,b,y\n', {})
    expect((await read(toRows(40), aJob('Tail'))).heldOut).toEqual(['36,1:1', '37,1:1', '38,1:1', '39,1:1'])
    expect((await read(toRows(40), aJob('Tail', 0))).heldOut).toHaveLength(10)
  })
})
