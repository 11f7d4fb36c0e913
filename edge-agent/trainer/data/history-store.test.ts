// Successive campaigns of one model on one node, while its table is edited in every way.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import * as fc from 'fast-check'
import { afterAll, expect, it } from 'vitest'

import { DatasetConfiguration } from '#data-readers/configuration.ts'
import { readDataset } from '#data-readers/dataset.ts'
import { aManifest } from '#data-readers/testing/models.ts'
import { readAll } from '#data-readers/testing/samples.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { NO_RECORD } from '#federation/wire/reports/released-messages.ts'

import { CampaignSamples } from './campaign-samples.ts'
import { HistoryStore } from './history-store.ts'

const root = mkdtempSync(join(tmpdir(), 'tributary-history-'))
afterAll(() => rmSync(root, { recursive: true }))

const START_MS = 1.7e12
const range = (count: number, first = 0) => Array.from({ length: count }, (_, at) => first + at)

interface Campaign {
  /** Each row's only input is its number, unless `getValue` is given. */
  readonly rows: readonly number[]
  readonly retrains?: boolean
  readonly split?: HoldoutSplit
  readonly window?: number
  readonly getTime?: (row: number) => number
  readonly getValue?: (row: number) => number
  readonly settings?: object
}

const TIMED = { time: { column: 'at', format: 'Milliseconds' } }
const GROUPED = { groupBy: ['group'], splitsGroups: true }
const everyMinute = (row: number) => START_MS + 60_000 * row
const createNode = () => mkdtempSync(join(root, 'node-'))

async function run(dir: string, campaign: Campaign, historyDir = dir) {
  const { rows, retrains, split = HoldoutSplit.TAIL, window = 1, settings } = campaign
  const { getTime = everyMinute, getValue = (row: number) => row } = campaign
  const path = join(dir, 'rows.csv')
  const lines = rows.map((row) => `${getTime(row)},g${Math.floor(row / 7)},${getValue(row)},${row % 2}\n`)
  writeFileSync(path, `at,group,x,y\n${lines.join('')}`)
  const configuration = DatasetConfiguration.parse({
    path,
    featureColumns: ['x'],
    labelColumns: ['y'],
    ...(window > 1 && { window: { rows: window, order: 'RowsFirst' } }),
    ...settings,
  })
  const manifest = aManifest({ input: [window], label: [], classes: 2 })
  const read = () => readDataset(configuration)
  const samples = new CampaignSamples(read, undefined, undefined, new HistoryStore(historyDir))
  const job = { holdoutFraction: 0.2, holdoutSplit: split, campaignSeed: 1, retrains }
  const { training, heldOut } = await samples.load({ ...job, graphs: { manifest: 'm' } }, manifest)
  return {
    training: new Set((await readAll(training, window)).x),
    heldOut: new Set((await readAll(heldOut, window)).x),
    scored: heldOut.count,
    scoredValues: [...(await readAll(heldOut, window)).x].sort(),
    notes: samples.updateReport().notes,
  }
}

const LAYOUTS: Record<string, Partial<Campaign>> = {
  'rows without times': {},
  'windows without times': { window: 3 },
  'dated rows': { settings: TIMED },
  'dated windows': { settings: TIMED, window: 3 },
  'times that count from 0': { settings: TIMED, getTime: (row) => 1000 * row },
  'a Random split': { split: HoldoutSplit.RANDOM },
  'a Random split of dated rows': { split: HoldoutSplit.RANDOM, settings: TIMED },
  'a Stratified split': { split: HoldoutSplit.STRATIFIED },
  'a Groups split': { split: HoldoutSplit.RANDOM, settings: GROUPED },
}

const getLast = (rows: number[]) => rows.at(-1)!
const EDITS = {
  append: (rows: number[]) => [...rows, ...range(60, getLast(rows) + 1)],
  triple: (rows: number[]) => [...rows, ...range(Math.min(600, 2 * rows.length), getLast(rows) + 1)],
  backfill: (rows: number[]) => [...range(400, rows[0]! - 400), ...rows],
  expire: (rows: number[]) => rows.slice(Math.floor(rows.length / 3)),
  truncate: (rows: number[]) => rows.slice(0, Math.ceil(rows.length / 1.5)),
  keep: (rows: number[]) => rows,
}

it.each(Object.entries(LAYOUTS))('never holds out a trained row: %s', async (_name, layout) => {
  const edits = fc.array(fc.constantFrom(...Object.values(EDITS)), { minLength: 4, maxLength: 4 })
  const property = fc.property(fc.integer({ min: 150, max: 500 }), edits, async (count, drawn) => {
    const dir = createNode()
    let rows = range(count, 5000)
    let { training: trained } = await run(dir, { ...layout, rows })
    for (const edit of drawn) {
      rows = edit(rows)
      const { training, heldOut } = await run(dir, { ...layout, rows, retrains: true })
      trained = trained.union(training)
      expect(training.size).toBeGreaterThan(0)
      expect(heldOut.intersection(trained)).toEqual(new Set())
    }
  })
  await fc.assert(property, { numRuns: 8 })
})

it.each(Object.entries(LAYOUTS))(
  'trains on new rows and scores others, also after a restart: %s',
  async (_name, layout) => {
    const dir = createNode()
    await run(dir, { ...layout, rows: range(1500) })
    for (const count of [1700, 1900, 2100]) {
      const campaign = { ...layout, rows: range(count), retrains: true }
      const first = await run(dir, campaign)
      const added = new Set(range(200, count - 200))
      expect(first.training.intersection(added).size).toBeGreaterThan(60)
      expect(first.heldOut.intersection(added).size).toBeGreaterThan(10)
      expect(await run(dir, campaign)).toEqual(first)
    }
  },
)

it('keeps the size of a random split, and gives ordinary campaigns their usual rows', async () => {
  const dir = createNode()
  const random = { split: HoldoutSplit.RANDOM }
  const original = await run(dir, { ...random, rows: range(1000) })
  const copy = await run(dir, { ...random, rows: range(1100), retrains: true })
  expect(copy.heldOut.isSupersetOf(original.heldOut)).toBe(true)
  expect(copy.scored).toBeLessThan(235)
  const later = { ...random, rows: range(1200) }
  expect(await run(dir, later)).toEqual(await run(createNode(), later))
})

it('recognizes dated rows after the window has changed', async () => {
  const dir = createNode()
  const rows = range(1000)
  const { training } = await run(dir, { rows, settings: TIMED, retrains: true })
  const { heldOut, notes } = await run(dir, { rows, settings: TIMED, retrains: true, window: 5 })
  expect(heldOut.intersection(training)).toEqual(new Set())
  expect(notes).toContainEqual(expect.stringContaining('samples instead of'))
})

it.each<[string, (night: number) => Campaign]>([
  [
    'times that begin anew',
    (night) => ({
      rows: range(1000 - 150 * night, 1000 * night),
      settings: TIMED,
      getTime: (row) => 1000 * (row % 1000),
    }),
  ],
  ...[1, 2, 3, 4].map((shift): [string, (night: number) => Campaign] => [
    `a row from the far future (${shift})`,
    (night) => ({
      rows: range(1000 + 300 * night),
      settings: TIMED,
      getTime: (row) => everyMinute(row === 0 ? 1e7 + 9 * shift : row),
    }),
  ]),
])('goes on scoring new data that has %s', async (_name, getCampaign) => {
  const dir = createNode()
  for (const night of range(4))
    expect((await run(dir, { ...getCampaign(night), retrains: night > 0 })).scored).toBeGreaterThan(40)
})

it('records the samples of campaigns that run at once', async () => {
  const dir = createNode()
  await Promise.all([0, 500].map((first) => run(createNode(), { rows: range(500, first) }, dir)))
  for (const first of [0, 500])
    expect(await run(dir, { rows: range(400, first), retrains: true })).toMatchObject({
      scored: 0,
      notes: [expect.stringContaining('scores 0 samples instead of')],
    })
})

it('says if its record is missing, damaged or cannot be written, and still trains', async () => {
  const dir = createNode()
  const copy = { rows: range(500), retrains: true }
  const missing = expect.stringContaining(NO_RECORD) as string
  expect((await run(dir, copy)).notes).toEqual([missing])
  writeFileSync(join(dir, 'history.index'), 'damaged')
  expect((await run(dir, copy)).notes).toEqual([missing])
  rmSync(join(dir, 'history.index'))
  mkdirSync(join(dir, 'history.index'))
  expect((await run(dir, copy)).notes).toEqual([missing, expect.stringContaining('(EISDIR)')])
})

const getRepeated = (row: number) => Math.floor(1e4 * Math.sin(row)) % 40

it('holds out the same values after repeated rows were reordered', async () => {
  const dir = createNode()
  const table = { split: HoldoutSplit.RANDOM, getValue: getRepeated }
  const original = await run(dir, { ...table, rows: range(1000) })
  const copy = await run(dir, { ...table, rows: range(1000).reverse(), retrains: true })
  expect(copy.scoredValues).toEqual(original.scoredValues)
})

it('scores the repeated rows that were appended', async () => {
  const dir = createNode()
  for (const night of range(4)) {
    const copy = await run(dir, {
      rows: range(1000 + 200 * night),
      getValue: getRepeated,
      retrains: night > 0,
    })
    expect(copy.scored).toBeGreaterThan(60)
  }
})

it.each(Object.entries(LAYOUTS))(
  'warns of a lost record until it can score only new rows: %s',
  async (_name, layout) => {
    const dir = createNode()
    const copy = { ...layout, retrains: true }
    for (const count of [1000, 1000, 1007])
      expect((await run(dir, { ...copy, rows: range(count) })).notes).toContainEqual(
        expect.stringContaining(NO_RECORD),
      )
    const later = await run(dir, { ...copy, rows: range(1700) })
    expect(Math.min(...later.heldOut)).toBeGreaterThanOrEqual(1000)
    expect(later.scored).toBeGreaterThan(50)
    expect(later.notes.join()).not.toContain(NO_RECORD)
    expect(await run(dir, { ...copy, rows: range(1700) })).toEqual(later)
  },
)

it('never holds out a trained group, even after its rows have expired', async () => {
  const dir = createNode()
  const groups = { split: HoldoutSplit.RANDOM, settings: GROUPED }
  const toGroups = (rows: Set<number>) => new Set([...rows].map((row) => Math.floor(row / 7)))
  const { training } = await run(dir, { ...groups, rows: range(210).filter((row) => row % 7 < 3) })
  const later = range(420).filter((row) => row % 7 >= 3)
  const { heldOut } = await run(dir, { ...groups, rows: later, retrains: true })
  expect(heldOut.size).toBeGreaterThan(0)
  expect(toGroups(heldOut).intersection(toGroups(training))).toEqual(new Set())
})
