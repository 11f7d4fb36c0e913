// Tests how long-form files are turned into samples.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { readDataset } from '../dataset.ts'
import type { Extent } from '../sample-set.ts'
import { getNoteTexts } from '../table/notes.ts'
import { gatherInputs } from './inputs.ts'
import { DatasetConfiguration } from '../configuration.ts'
import { FORMATS } from '../formats/testing/files.ts'

const LONG = { tagColumn: 'tag', valueColumn: 'value' }

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'long-form-'))
})
afterEach(async () => {
  await rm(folder, { recursive: true })
})

async function read(name: string, settings: object = {}, again?: Extent) {
  const configuration = DatasetConfiguration.parse({
    path: join(folder, name),
    featureColumns: ['a', 'b'],
    labelColumns: ['y'],
    longForm: LONG,
    time: { column: 'time', format: 'Seconds' },
    ...settings,
  })
  const table = await readDataset(configuration, again)
  const { labels, skipped = {}, notes = [] } = table
  return {
    ...table,
    x: [...gatherInputs(table)],
    y: [...labels],
    skipped,
    notes: getNoteTexts(notes).join('\n'),
  }
}

/** @param rows separated by spaces */
async function write(name: string, rows: string, header = 'time,tag,value'): Promise<void> {
  await writeFile(join(folder, name), `${[header, ...rows.split(' ')].join('\n')}\n`)
}

async function readRows(rows: string, settings: object = {}, header?: string) {
  await write('long.csv', rows, header)
  return await read('long.csv', settings)
}

const TWO_TIMES = '1,a,10 1,b,11 1,y,0 2,y,1 2,b,21 2,a,20'
const BOTH = { x: [10, 11, 20, 21], y: [0, 1], rowsRead: 2 }

describe.each(Object.entries(FORMATS))('%s in long form', (name, writeAs) => {
  it.each([LONG, undefined])('pivots tags into columns with longForm %j', async (longForm) => {
    writeAs(join(folder, name), {
      time: [2, 1, 1, 1, 1, 2, 2],
      tag: ['a', 'a', 'operator', 'b', 'y', 'y', 'b'],
      value: ['20', '10', 'Smith', '11', '0', '1', '21'],
    })
    const table = await read(name, { longForm })
    expect(table).toMatchObject({ ...BOTH, featureColumns: ['a', 'b'], skipped: { unusedTag: 1 } })
    expect(table.notes.includes('read in long form')).toBe(!longForm)
  })
})

describe('long form', () => {
  it('builds grouped windows from tags in different files', async () => {
    await write('1.csv', '1,p,a,1 1,q,a,5 2,p,a,2 2,q,a,6 3,p,a,3', 'time,id,tag,value')
    await write('2.csv', 'q;Temp;1;50 p;Temp;1;10 p;Temp;2;20,5 q;Temp;2;60', 'id;tag;time;value')
    const model = { labelColumns: ['a'], ahead: 1, window: { rows: 2, order: 'ColumnsFirst' } }
    expect(await read('*.csv', { ...model, groupBy: ['id'], rename: { Temp: 'b' } })).toMatchObject({
      x: [1, 2, 10, 20.5],
      y: [3],
    })
  })

  it('maps classes and categories', async () => {
    const model = { featureCategories: { b: ['None', '1'] }, labelClasses: ['ok', 'bad'] }
    expect(await readRows('1,a,1 1,b,none 1,y,BAD 2,a,7 2,b,1.0 2,y,ok', model)).toMatchObject({
      x: [1, 0, 7, 1],
      y: [1, 0],
    })
  })

  it('reads the label from a separate column', async () => {
    expect(await readRows('1,a,10,0 1,b,11,0 2,a,20,1 2,b,21,1', {}, 'time,tag,value,y')).toMatchObject(BOTH)
  })

  it('skips times that lack a required input or the label', async () => {
    const rows = `${TWO_TIMES} 3,a,30 3,y,0 4,a,40 4,b,41 4,y,`
    expect(await readRows(rows)).toMatchObject({ x: BOTH.x, skipped: { missingValue: 1, noLabel: 1 } })
    expect((await readRows(rows, { optionalColumns: ['b'] })).x).toEqual([...BOTH.x, 30, NaN])
  })

  it('counts duplicates and keeps the last value', async () => {
    const { x, skipped, notes } = await readRows(`${TWO_TIMES} 1,a,10 2,a,25`)
    expect([x, skipped]).toEqual([[10, 11, 25, 21], { duplicateTime: 2 }])
    expect(notes).toContain('1 of its 8 values')
  })

  it('aligns tags by stepSeconds', async () => {
    const rows = '11,a,9 13,a,10 12,b,11 19,y,0 20,a,20 21,b,21 22,y,1'
    await expect(readRows(rows)).rejects.toThrow('set longForm.stepSeconds')
    expect(await readRows(rows, { longForm: { ...LONG, stepSeconds: 10 } })).toMatchObject({
      ...BOTH,
      skipped: { duplicateTime: 1 },
    })
  })

  it.each([
    { origin: 0, stepSeconds: 0.01 },
    { origin: 1_772_323_200, stepSeconds: 0.0001 },
  ])(
    'assigns a time on a step boundary to the step that starts there (steps of $stepSeconds s)',
    async ({ origin, stepSeconds }) => {
      const times = Array.from({ length: 500 }, (_, at) => (origin + at * stepSeconds).toFixed(4))
      const rows = times.flatMap((time) => ['a', 'b', 'y'].map((tag) => `${time},${tag},1`))
      expect((await readRows(rows.join(' '), { longForm: { ...LONG, stepSeconds } })).rows).toBe(500)
    },
  )

  it.each([
    {
      rows: '1,a,1772323200 1,b,1 1,y,0 2,a,1772323201 2,b,1 2,y,0',
      want: 'tag "a" changes in steps too small',
    },
    { rows: `${TWO_TIMES} 3,A,1`, want: 'a tag that differs from "a" only in case' },
    {
      rows: '1,a,1,0 1,b,2,1',
      header: 'time,tag,value,y',
      want: '1 rows have the same time as another row but a different label',
    },
  ])('adds the note: $want', async ({ rows, header, want }) => {
    expect((await readRows(rows, {}, header)).notes).toContain(want)
  })

  it('rejects the number 1.234 in a semicolon-separated file, as it does for wide form', async () => {
    await expect(readRows('1;a;1.234 1;b;2.345 1;y;0', {}, 'time;tag;value')).rejects.toThrow('csv.decimal')
  })

  it('resolves the repeated daylight saving hour for each tag', async () => {
    const clocks = ['01:00', '02:00', '02:00', '03:00']
    const rows = ['a', 'b', 'y'].flatMap((tag) =>
      clocks.map((clock, at) => `2026-10-25T${clock},${tag},${at}`),
    )
    const time = { column: 'time', timeZone: 'Europe/Berlin' }
    expect((await readRows(rows.join(' '), { time })).x).toEqual([0, 0, 1, 1, 2, 2, 3, 3])
  })

  it('reproduces an earlier result after the file has grown', async () => {
    const first = await readRows(TWO_TIMES, { reread: 'EachRound' })
    await write('long.csv', `${TWO_TIMES} 3,a,30 3,b,31 3,y,0`)
    expect(await read('long.csv', { reread: 'EachRound' }, first.extent)).toMatchObject(BOTH)
  })

  it('yields the same samples as the wide table for any row order', async () => {
    const tables = fc.array(fc.tuple(fc.nat(99), fc.nat(99), fc.nat(99)), { minLength: 1, maxLength: 12 })
    const property = fc.property(tables, fc.gen(), async (wide, generate) => {
      const cells = wide.flatMap((row, time) =>
        ['a', 'b', 'y', 'other'].map((tag, at) => `${time},${tag},${row[at] ?? 'text'}`),
      )
      const rows = generate(() => fc.shuffledSubarray(cells, { minLength: cells.length }))
      const { x, y, skipped } = await readRows(rows.join(' '))
      expect({ x, y, skipped }).toEqual({
        x: wide.flatMap(([a, b]) => [a, b]),
        y: wide.map((row) => row[2]),
        skipped: { unusedTag: wide.length },
      })
    })
    await fc.assert(property, { seed: 34, numRuns: 30 })
  })
})

it('detects the tag column among several candidates', async () => {
  const rows = TWO_TIMES.replaceAll(/(\d),([aby])/g, '$1,boiler,$2')
  expect(await readRows(rows, { longForm: undefined }, 'time,tag,name,value')).toMatchObject(BOTH)
})

it.each([
  {
    name: 'a tag is absent',
    rows: '1,a,1 1,secret,2 1,y,0',
    want: 'column "tag" has no tag "b"; use the data set\'s rename',
  },
  { name: 'an input is text', rows: '1,a,secret 1,b,2 1,y,0', want: 'row 1, tag "a" is not a number' },
  {
    name: 'an input is empty',
    rows: '1,a,1 1,b, 1,y,0',
    want: 'row 2, tag "b" is a missing-value marker, not a number',
  },
  {
    name: 'a label is not a declared class',
    rows: '1,a,1 1,b,2 1,y,secret',
    settings: { labelClasses: ['0', '1'] },
    want: 'tag "y" is not one of the 2 values',
  },
  { name: 'a number is ambiguous', rows: '1,a,"1,234" 1,b,2 1,y,0', want: 'csv.decimal' },
  {
    name: 'groupBy is missing',
    rows: `${TWO_TIMES} 1,a,5 1,b,6 2,a,7`,
    want: 'name the device id column in groupBy',
  },
  {
    name: 'the model names no inputs',
    rows: TWO_TIMES,
    settings: { featureColumns: undefined },
    want: "in the EdgeModel's inputs",
  },
  {
    name: 'the time column is not set',
    rows: TWO_TIMES,
    settings: { longForm: undefined, time: undefined },
    want: "set the data set's time and longForm",
  },
  {
    name: 'no tag matches',
    rows: '1,secret,1',
    settings: { longForm: undefined },
    want: 'columns "y", "a", "b" are not in the header',
  },
])('rejects long-form data if $name (the error quotes no cell)', async ({ rows, settings, want }) => {
  const message = await readRows(rows, settings).then(() => 'read', String)
  expect(message).toContain(want)
  expect(message).not.toContain('secret')
})
