// Tests the data set's where, and the values, scale and offset of its columns.
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'

import { DatasetConfiguration } from './configuration.ts'
import { DatasetFailure } from './dataset-failure.ts'
import { readDataset } from './dataset.ts'
import { createFolder } from './folders/testing/folder.ts'
import { FORMATS } from './formats/testing/files.ts'
import { readSamples } from './testing/read-file.ts'

const FILES = Object.entries(FORMATS)
const LONG = {
  time: { column: 't', format: 'Seconds' },
  longForm: { tagColumn: 'tag', valueColumn: 'value' },
}
const csv = (lines: string): string => `${lines.replaceAll(' ', '\n')}\n`

describe('conversions', () => {
  it.each(FILES)('scale numbers and replace cells in %s', async (_, write) => {
    const columns = [
      {
        name: 'a',
        scale: 0.5,
        offset: -16,
        validRange: { maximum: 212 },
        values: [{ text: '7', value: '32.5' }],
      },
      {
        name: 'y',
        values: [
          { text: '1', value: 'no' },
          { text: '0', value: 'yes' },
        ],
      },
    ]
    const read = await readSamples((path) => write(path, { a: [32, 212, 213, 7], y: [1, 0, 1, 1] }), {
      columns,
      labelClasses: ['yes', 'no'],
    })
    expect(read).toMatchObject({ x: [0, 90, 0.25], y: [1, 0, 1], skipped: { missingValue: 1 } })
  })

  it.each(FILES)('read an unknown category or class as missing in %s', async (_, write) => {
    const read = (whenUnknown: string) =>
      readSamples((path) => write(path, { a: [1, 2, 7, 2], b: [5, 7, 5, 6], y: [0, 1, 1, 7] }), {
        columns: [{ name: '*', whenUnknown }],
        featureColumns: ['a', 'b'],
        featureCategories: { a: ['1', '2'], b: ['5', '6'] },
        optionalColumns: ['b'],
        labelClasses: ['0', '1'],
      })
    expect(await read('Missing')).toMatchObject({
      x: [0, 0, 1, NaN],
      y: [0, 1],
      skipped: { missingValue: 1, noLabel: 1 },
    })
    await expect(read('Refuse')).rejects.toThrow('column "b"')
  })

  it('tell apart long codes that are equal in float32', async () => {
    const file = csv('id,a,y 100000001,1,0 100000002,2,0 100000001.0,20240101,1 "100,000,001",20240100,1')
    const read = await readSamples(file, {
      featureColumns: ['a'],
      where: { id: [100_000_001] },
      columns: [{ name: 'a', values: [{ text: '20240101', value: '7' }] }],
    })
    expect(read).toMatchObject({ x: [1, 7, 20_240_100], skipped: { filtered: 1 } })
  })

  it('take no neighbor of a long code for its class, except the code in float32', async () => {
    const read = await readSamples(csv('a,y 1,100000001.0 2,100000002 3,100000000 4,5'), {
      columns: [{ name: 'y', whenUnknown: 'Missing' }],
      labelClasses: ['5', '100000001'],
    })
    expect(read).toMatchObject({ x: [1, 3, 4], y: [1, 1, 0] })
    expect(read.notes).not.toContain('long code')
  })

  it.each([
    ['100000002', true],
    ['100000000', false],
  ])('still read %s as a declared long code by default', async (cell, warns) => {
    for (const file of [csv(`a,y 1,5 2,${cell}`), `{"a":1,"y":5}\n{"a":2,"y":${cell}}\n`]) {
      const { y, notes } = await readSamples(file, { labelClasses: ['5', '100000001'] })
      expect([y, notes.includes('column "y" has a long code')]).toEqual([[0, 1], warns])
    }
  })

  it('replace a cell only once, so that two values can be swapped', async () => {
    const values = [
      { text: 'no', value: 'yes' },
      { text: 'yes', value: 'no' },
    ]
    const read = await readSamples(csv('a,y 1,yes 2,NO 3,yes 4,no'), {
      columns: [{ name: 'y', values }],
      labelClasses: ['no', 'yes'],
    })
    expect(read.y).toEqual([0, 1, 0, 1])
  })

  it('apply to the tags of a long table before their aggregate', async () => {
    const columns = [
      { name: 'a', scale: 2, offset: 1, aggregate: 'Sum' },
      { name: 'y', values: [{ text: 'high', value: 9 }] },
    ]
    const read = await readSamples(csv('t,tag,value 0,a,1 1,a,2 1,y,high'), {
      ...LONG,
      stepSeconds: 10,
      columns,
    })
    expect(read).toMatchObject({ x: [8], y: [9] })
  })

  it('count a number that overflows as a bad reading', async () => {
    const read = await readSamples(csv('a,y 1,1 1e30,2'), { columns: [{ name: 'a', scale: 1e30 }] })
    expect(read).toMatchObject({ y: [1], skipped: { missingValue: 1 } })
  })

  it.each([
    [{ labelClasses: ['1', '2'], columns: [{ name: 'y', offset: 1 }] }, 'give it values instead'],
    [{ weightColumn: 'w', columns: [{ name: 'w', values: [{ text: '1', value: 2 }] }] }, 'remove its values'],
    [{ groupBy: ['w'], columns: [{ name: 'w', values: [{ text: '1', value: 2 }] }] }, 'cannot be converted'],
  ])('are rejected where they could not apply: %j', async (settings, message) => {
    await expect(readSamples(csv('a,y,w 1,1,1'), settings)).rejects.toThrow(message)
  })
})

describe('where', () => {
  it.each(FILES)('skips any number of rows in %s, whatever their other cells hold', async (_, write) => {
    const cells = {
      a: ['1', 'I/O Timeout', '3', '4', '5'],
      y: [1, 2, null, null, 5],
      q: ['Good', 'Bad', 'Bad', null, 'GOOD'],
    }
    const read = await readSamples((path) => write(path, cells), { where: { q: ['good'] } })
    expect([read.x, read.y, read.skipped]).toEqual([[1, 5], [1, 5], { filtered: 3 }])
  })

  it('needs a listed value in each column, and may choose classes', async () => {
    const settings = { where: { q: [192], y: ['p', 'q'] }, labelClasses: ['p', 'q'] }
    expect((await readSamples(csv('a,y,q 1,p,192.0 2,r,192 3,q,0 4,q,192'), settings)).x).toEqual([1, 4])
  })

  it('tells codes apart, and takes a typed date for its text', async () => {
    const text = csv('a,y,code,day 1,1,038,2024-01-01T00:00:00.000Z 2,2,38,2024-01-01 3,3,038,2024-01-02')
    expect((await readSamples(text, { where: { code: ['038'], day: ['2024-01-01'] } })).x).toEqual([1])
  })

  it('chooses partitions', async () => {
    const dir = createFolder({ 'site=a/1.csv': csv('a,y 1,1'), 'site=b/1.csv': csv('a,y 2,2 3,3') })
    const settings = {
      path: join(dir, '*/*.csv'),
      featureColumns: ['a'],
      labelColumns: ['y'],
      where: { site: ['a'] },
    }
    expect(await readDataset(DatasetConfiguration.parse(settings))).toMatchObject({
      rows: 1,
      skipped: { filtered: 2 },
    })
  })

  it.each([
    ['Skip', [1, 3]],
    ['Hold', [1, 1, 3]],
  ])('makes the other rows of a long table bad readings, under %s', async (whenMissing, x) => {
    const text = csv('t,tag,value,q 0,a,1,ok 0,y,1,ok 1,a,Down,bad 1,y,2,ok 1,b,0,bad 2,a,3,ok 2,y,3,ok')
    const columns = [{ name: '*', carryForwardSeconds: 60, whenMissing }]
    expect(await readSamples(text, { ...LONG, columns, where: { q: ['ok'] } })).toMatchObject({
      x,
      skipped: { filtered: 1, unusedTag: 1 },
    })
  })

  it('says so if it keeps nothing', async () => {
    await expect(readSamples(csv('a,y,q 1,1,bad'), { where: { q: ['good'] } })).rejects.toThrow(
      'check their spelling',
    )
  })

  describe("under a site's minimum", () => {
    const read = (values: string[], settings = {}) =>
      readSamples(csv('a,y,q 1,1,p 2,1,p 3,1,p 4,1,q 5,1,q 6,1,q 7,1,rare'), {
        where: { q: values },
        minFilteredRows: 3,
        ...settings,
      })

    it.each([
      [['p'], 3],
      [['p', 'q', 'rare'], 7],
    ])('may keep %j', async (values, rows) => {
      expect((await read(values)).data.rows).toBe(rows)
    })

    it('gives one answer for a rare value, an absent one, few others, and a guess at a rare row', async () => {
      const guess = { featureCategories: { a: ['1', '2'] } }
      const attempts = [read(['rare']), read(['absent']), read(['p', 'q']), read(['rare'], guess)]
      const errors = await Promise.all(
        attempts.map((attempt) =>
          attempt.catch(
            (error: unknown) => error instanceof DatasetFailure && `${error.reason} ${error.problem}`,
          ),
        ),
      )
      expect([...new Set(errors)]).toEqual([expect.stringContaining('at least 3 readable rows')])
    })
  })
})
