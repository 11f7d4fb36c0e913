// A Rows guarantee assumes that one more row adds at most one sample, and moves no other. These tests add untidy lines
// and copies of files, and read and split the data as a pod does. unit-neighbors.test.ts has the general audit.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import type { DatasetConfiguration } from '#data-readers/configuration.ts'
import { aPng, createFolder, SIDE, writeFiles } from '#data-readers/folders/testing/folder.ts'
import { aManifest } from '#data-readers/testing/models.ts'
import { readAll } from '#data-readers/testing/samples.ts'
import { ROWS_GUARANTEE } from '#federation/coordinator/testing/protection.ts'
import { UNCOVERED } from '#federation/privacy/uncovered.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { markScratch } from '#util/files/scratch.ts'
import type { SampleSource, TrainingManifest } from '#training/index.ts'

import type { GraphJob } from '../jobs.ts'
import { createDataReader } from '../thread/data-reader.ts'
import { CampaignSamples } from './campaign-samples.ts'

type Settings = Partial<DatasetConfiguration>
interface Sides {
  readonly training: readonly string[]
  readonly heldOut: readonly string[]
}

const TABLE = aManifest({ input: [2], label: [1] })
const IMAGES = aManifest({ input: [1, SIDE, SIDE], label: [], classes: 2 })
const NAMED = { featureColumns: ['a', 'b'] }
const JOB = {
  holdoutFraction: 0.25,
  campaignSeed: 1,
  graphs: { manifest: '' },
  holdoutSplit: HoldoutSplit.RANDOM,
  rows: { guarantee: ROWS_GUARANTEE },
} as GraphJob

async function load(dir: string, settings: Settings, manifest = TABLE): Promise<Sides> {
  using _scratch = markScratch(dir)
  rmSync(join(dir, '.state'), { recursive: true, force: true })
  mkdirSync(join(dir, '.state'))
  const dataset = JSON.stringify({ path: join(dir, 'data'), labelColumns: ['y'], cacheBytes: 0, ...settings })
  const read = createDataReader(
    { dataset, dataFolder: dir, samplesFile: join(dir, '.state', 's.json') },
    () => {},
  )
  const { training, heldOut } = await new CampaignSamples(read).load(JOB, manifest)
  return { training: await list(training, manifest), heldOut: await list(heldOut, manifest) }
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

function expectNeighbors(smaller: Sides, larger: Sides): void {
  const gained = subtract(larger.heldOut, smaller.heldOut)
  const lost = subtract(smaller.heldOut, larger.heldOut)
  const trained = subtract(larger.training, smaller.training)
  expect(subtract(smaller.training, larger.training)).toEqual([])
  expect([lost, [...gained, ...trained].slice(1)]).toEqual([[], []])
}

/** Adds `extra` to the items at `place`. Returns false if the node rejects a data set as not covered by the guarantee. */
async function compare<Item>(
  { items, extra, place }: { items: Item[]; extra: Item; place: number },
  read: (items: readonly Item[]) => Promise<Sides>,
): Promise<boolean> {
  const readCovered = async (given: Item[]): Promise<Sides | undefined> =>
    await read(given).catch((error: unknown) => {
      if (error instanceof TrainingFailure && error.reason === 'DatasetNotProtected') return undefined
      throw error
    })
  const smaller = await readCovered(items)
  const larger = await readCovered(items.toSpliced(place % (items.length + 1), 0, extra))
  if (!smaller || !larger) return false
  expectNeighbors(smaller, larger)
  return true
}

/** Returns the share of the pairs that were compared. */
async function checkNeighbors<Item>(
  { item, extra = item, numRuns }: { item: fc.Arbitrary<Item>; extra?: fc.Arbitrary<Item>; numRuns: number },
  read: (items: readonly Item[]) => Promise<Sides>,
): Promise<number> {
  const pair = fc.record({
    items: fc.array(item, { minLength: 16, maxLength: 30 }),
    extra,
    place: fc.oneof(fc.nat(30), fc.constant(0)),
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
  return async (lines: readonly string[]): Promise<Sides> => {
    writeFileSync(join(dir, 'data'), `${header}${lines.join('\n')}\n`)
    return await load(dir, settings)
  }
}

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
      settings: { ...NAMED, csv: { header: ['n', 'a', 'b', 'y'], delimiter: ',' } },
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
  ])('lets no JSON line set the $name of the fields of others', async ({ odd, settings }) => {
    const usual = '{"a":#,"b":#,"y":#}'
    const lines = { item: toLines(usual), extra: toLines(usual, usual, odd), numRuns: 40 }
    expect(await checkNeighbors(lines, readLines('', settings))).toBeGreaterThan(0.25)
  })
})

describe('JSON lines that disagree', () => {
  const usual = Array.from({ length: 30 }, (_, at) => `{"a":${at},"b":1,"y":2}`)

  it.each([
    {
      odd: '{"a":7,"B":8,"y":9}',
      settings: { ...NAMED, optionalColumns: ['b'] },
      want: UNCOVERED.fieldSpelling,
    },
    { odd: '{"b":7,"a":8,"y":9}', settings: {}, want: UNCOVERED.fieldOrder },
  ])('are rejected: $odd', async ({ odd, settings, want }) => {
    await expect(readLines('', settings)([odd, ...usual])).rejects.toThrow(want)
  })

  it('are read if they differ only in the order of named fields', async () => {
    const { training, heldOut } = await readLines('', NAMED)(['{"b":7,"a":8,"y":9}', ...usual])
    expect([...training, ...heldOut]).toHaveLength(31)
  })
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
    const share = await checkNeighbors({ item: image, numRuns: 6 }, async (images) => {
      for (const name of settings.labelClasses) rmSync(join(dir, name), { recursive: true, force: true })
      for (const { name, pixel } of images)
        writeFiles(dir, { [`${pixel % 2 === 0 ? 'red' : 'green'}/${name}.png`]: aPng(pixel) })
      return await load(dir, settings, IMAGES)
    })
    expect(share).toBe(1)
  })
})

it('holds out about the fraction, even if all rows are equal', async () => {
  const { heldOut } = await readLines('a,b,y\n', {})(new Array<string>(2000).fill('1,1,1'))
  expect(heldOut.length / 2000).toBeCloseTo(0.25, 1)
})
