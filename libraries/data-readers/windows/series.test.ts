// Tests how times and groups are handled when files are turned into samples.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { readDataset } from '../dataset.ts'
import { getNoteTexts } from '../table/notes.ts'
import { createInputReader } from './inputs.ts'
import { DatasetConfiguration } from '../configuration.ts'
import { buildSamples } from './samples.ts'

const MINUTE = 60_000
const HOUR = 3_600_000
const BERLIN = { column: 'time', timeZone: 'Europe/Berlin' }
const createWindow = (rows: number, more = {}) => ({ rows, order: 'RowsFirst', ...more })
const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index)

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'series-'))
})
afterEach(async () => {
  await rm(folder, { recursive: true })
})

/** @param files the lines of each file, including its header */
async function read(settings: object, ...files: (readonly string[])[]) {
  for (const [index, lines] of files.entries())
    await writeFile(join(folder, `${index}.csv`), `${lines.join('\n')}\n`)
  const path = join(folder, files.length > 1 ? '*.csv' : '0.csv')
  const table = await readDataset(
    DatasetConfiguration.parse({ path, labelColumns: ['y'], time: { column: 'time' }, ...settings }),
  )
  const readInputs = createInputReader(table)
  const x = range(table.rows).map((row) => readInputs(row).join(' '))
  return { ...table, x, skipped: table.skipped ?? {}, notes: getNoteTexts(table.notes).join('\n') }
}

/** Each row's feature is its index. */
const toCsvLines = (times: readonly (string | number)[]): string[] => [
  'time,x,y',
  ...times.map((time, x) => `${time},${x},0`),
]

describe('when the clocks go back', () => {
  const night = (clocks: string): string[] =>
    toCsvLines(clocks.split(' ').map((clock) => `2026-10-25 ${clock}`))
  const pairs = { time: BERLIN, window: createWindow(2) }

  it.each([
    {
      name: 'rows in both hours',
      clocks: '01:40:02 02:00:03 02:20:04 02:40:05 02:00:06 02:20:07 02:40:08 03:00:09',
    },
    { name: 'hourly rows', clocks: '01:00 02:00 02:00 03:00' },
    { name: 'rows that end in the first hour', clocks: '01:40 02:00 02:20' },
    { name: 'rows that end in the second hour', clocks: '01:30 02:00 02:30 02:00' },
    { name: 'rows that begin in the second hour', clocks: '02:20 02:40 03:00' },
  ])('uses file order to resolve $name', async ({ clocks }) => {
    const lines = night(clocks)
    const maximumGapSeconds = clocks.startsWith('01:00') ? 3600 : 1800
    const { x, skipped, notes } = await read(
      { ...pairs, window: createWindow(2, { maximumGapSeconds }) },
      lines,
    )
    expect(x).toEqual(range(lines.length - 2).map((first) => `${first} ${first + 1}`))
    expect(skipped).toEqual({})
    expect(notes).toContain('placed by their order in the file')
  })

  it.each([
    { name: 'sorted by local time', clocks: '01:40 02:00:03 02:00:06 02:30:04 02:30:07 03:00' },
    { name: 'sorted, with equal times', clocks: '01:40 02:00 02:00 02:30 02:30 03:00' },
    { name: 'unordered', clocks: '01:40 02:30 02:10 02:40 02:00 03:00' },
  ])('skips ambiguous rows unless each row is a sample (rows are $name)', async ({ clocks }) => {
    expect(await read(pairs, night(clocks))).toMatchObject({
      x: ['0 5'],
      rowsRead: 2,
      skipped: { ambiguousTime: 4 },
    })
    expect((await read({ time: BERLIN }, night(clocks))).rows).toBe(6)
  })

  it('keeps regularly spaced rows that cover the repeated hour only once', async () => {
    expect((await read(pairs, night('01:30 02:00 02:30 03:00'))).x).toEqual(['0 1', '1 2', '2 3'])
  })

  it('leaves times with an offset unchanged', async () => {
    const { x, notes } = await read(pairs, night('02:10+01:00 02:50+02:00 02:20+02:00'))
    expect([x, notes]).toEqual([['2 1', '1 0'], ''])
  })

  it('yields the same samples as UTC for any step, grouping, file split and direction', async () => {
    const local = new Intl.DateTimeFormat('sv', {
      timeZone: BERLIN.timeZone,
      dateStyle: 'short',
      timeStyle: 'medium',
    })
    const cases = fc.record({
      step: fc.constantFrom(5, 7, 20, 30, 60),
      start: fc.constantFrom(Date.UTC(2026, 9, 24, 22), Date.UTC(2026, 2, 28, 22)),
      groups: fc.integer({ min: 1, max: 3 }),
      cut: fc.double({ min: 0.1, max: 0.9, noNaN: true }),
      isDescending: fc.boolean(),
    })
    const property = fc.property(cases, async ({ step, start, groups, cut, isDescending }) => {
      const rows = range(Math.ceil(360 / step) * groups).map((x) => ({
        x,
        time: start + Math.floor(x / groups) * step * MINUTE,
      }))
      if (isDescending) rows.reverse()
      const samples = async (write: (time: number) => string) => {
        const lines = rows.map(({ x, time }) => `${write(time)},${x % groups},${x},0`)
        const border = Math.ceil(lines.length * cut)
        const files = [lines.slice(0, border), lines.slice(border)].filter(({ length }) => length > 0)
        const { x, spans } = await read(
          { ...pairs, groupBy: ['id'] },
          ...files.map((part) => ['time,id,x,y', ...part]),
        )
        return { x, spans }
      }
      expect(await samples((time) => local.format(time))).toEqual(
        await samples((time) => new Date(time).toISOString()),
      )
    })
    await fc.assert(property, { seed: 34, numRuns: 25 })
  })
})

it.each([
  {
    name: 'are skipped if they overlap later rows',
    last: '03:00 03:30',
    x: ['0 3', '3 4'],
    skipped: { invalidTime: 2 },
  },
  {
    name: 'are kept if the clock was set forward late',
    last: '04:00',
    x: ['0 1', '1 2', '2 3'],
    skipped: {},
  },
])('nonexistent local times in spring $name', async ({ last, x, skipped }) => {
  const lines = toCsvLines(`01:30 02:00 02:30 ${last}`.split(' ').map((clock) => `2026-03-29 ${clock}`))
  const table = await read({ time: BERLIN, window: createWindow(2) }, lines)
  expect([table.x, table.skipped]).toEqual([x, skipped])
})

describe('ten-digit times', () => {
  const hours = range(70).filter((hour) => hour < 30 || hour >= 40)
  const lines = toCsvLines(
    hours.map((hour) =>
      new Date(Date.UTC(2026, 2, 1, hour)).toISOString().replaceAll(/\D/g, '').slice(0, 10),
    ),
  )
  const forecast = { ahead: 1, window: createWindow(3, { maximumGapSeconds: 3600 }) }

  it('reads the times as yyyymmddhh if the column fits that format', async () => {
    const table = await read(forecast, lines)
    expect(table).toMatchObject({ rows: 54, timeFormat: 'yyyymmddhh', skipped: { gap: 3 } })
    expect(table.notes).toContain('is read as yyyymmddhh')
  })

  it('keeps yyyymmddhh despite one invalid value', async () => {
    expect(await read(forecast, [...lines, '2026023199,0,0'])).toMatchObject({
      rows: 54,
      skipped: { invalidTime: 1 },
    })
  })

  it.each([
    { name: 'current values', first: 1_772_625_600 },
    { name: 'values of which only the first few look like dates', first: 2_026_030_100 },
  ])('reads $name as Unix seconds', async ({ first }) => {
    const { spans, timeFormat, notes } = await read({}, toCsvLines(range(60).map((second) => first + second)))
    expect([spans?.[0], timeFormat, notes]).toEqual([first * 1000, 'Unix seconds', ''])
  })

  it.each([
    { format: 'Compact', rows: 54 },
    { format: 'Seconds', rows: 57 },
  ])('does not guess if the format is $format', async ({ format, rows }) => {
    expect(await read({ ...forecast, time: { column: 'time', format } }, lines)).toMatchObject({
      rows,
      notes: '',
    })
  })
})

describe('sub-millisecond times', () => {
  const lines = toCsvLines(
    range(100).map((row) => String(1_772_323_800_000_000_000n + BigInt(row) * 100_000n)),
  )

  it('treats steps as regular despite float64 rounding', async () => {
    const table = await read({ window: createWindow(32, { maximumGapSeconds: 0.0001 }) }, lines)
    expect(table).toMatchObject({ rows: 69, timeFormat: 'Unix nanoseconds' })
  })

  it('warns if nanoseconds are declared as seconds', async () => {
    expect((await read({ time: { column: 'time', format: 'Seconds' } }, lines)).notes).toContain(
      'Nanoseconds',
    )
  })
})

describe('rows with the same timestamp', () => {
  const hours = [...range(24), ...range(24).slice(8)]
  const rowAt = (hour: number, x: number): string => `${new Date(hour * HOUR).toISOString()},${x},0`
  const copies = ['time,x,y', ...hours.map((hour) => rowAt(hour, hour))]

  it('drops and counts exact duplicates', async () => {
    expect(await read({ window: createWindow(6) }, copies)).toMatchObject({
      rows: 19,
      rowsRead: 24,
      skipped: { duplicateTime: 16 },
      notes: '',
    })
  })

  it('keeps duplicates if there are no windows', async () => {
    expect((await read({}, copies)).rows).toBe(40)
  })

  it('keeps rows whose values differ, and counts the lost windows', async () => {
    const table = await read({ window: createWindow(6) }, ['time,x,y', ...hours.map(rowAt)])
    expect(table).toMatchObject({ rows: 4, rowsRead: 40, skipped: { gap: 31 } })
    expect(table.notes).toMatch(/^16 rows have the same time as another row.*groupBy/)
  })
})

describe('a date and a time of day in two columns', () => {
  const linesWith = (clocks: readonly string[]): string[] => [
    'DATE,TIME,x,y',
    ...[1, 2, 3].flatMap((day) => clocks.map((clock, x) => `2026/03/0${day},${clock},${day}${x},0`)),
  ]
  const lines = linesWith(['06:00:00', '12:00:00', '18:00:00'])
  const dates = { time: { column: 'DATE' }, window: createWindow(2) }
  const both = { ...dates, time: { column: 'DATE', timeOfDayColumn: 'TIME', timeZone: 'Europe/Berlin' } }

  it.each([
    '06:00:00 12:00:00 18:00:00',
    '06.00.00 12.00.00 18.00.00',
    '0600 1200 1800',
    '600 1200 1800',
    '6 12 18',
    '6am 12pm 6pm',
  ])('reads the times of day %s', async (clocks) => {
    const { rows, spans, notes } = await read(both, linesWith(clocks.split(' ')))
    expect([rows, spans?.[0], spans?.at(-1), notes]).toEqual([
      8,
      Date.UTC(2026, 2, 1, 5),
      Date.UTC(2026, 2, 3, 17),
      '',
    ])
  })

  it.each([{ featureColumns: ['x'] }, {}])(
    'detects the time-of-day column and adds a note: %j',
    async (inputs) => {
      const { rows, x, notes } = await read({ ...dates, ...inputs }, lines)
      expect([rows, x[0]]).toEqual([8, '10 11'])
      expect(notes).toContain('time.timeOfDayColumn')
      expect(notes).not.toContain('its name differs')
    },
  )

  it('reads hhmm without leading zeros', async () => {
    const { spans } = await read(both, linesWith(['15', '45', '945']))
    expect([spans?.[0], spans?.[1]]).toEqual([Date.UTC(2026, 1, 28, 23, 15), Date.UTC(2026, 1, 28, 23, 45)])
  })

  it('rejects numbers that are neither hours nor hhmm', async () => {
    await expect(read(both, linesWith(['6', '12', '45']))).rejects.toThrow('may be hours or hhmm')
  })

  it('does not guess from plain numbers, which may be durations', async () => {
    expect((await read({ ...dates, featureColumns: ['x'] }, linesWith(['6', '12', '18']))).rows).toBe(2)
  })

  it('does not guess if each row is a sample', async () => {
    expect(await read({ time: dates.time, featureColumns: ['x'] }, lines)).toMatchObject({
      rows: 9,
      notes: '',
    })
  })

  it('skips and counts a row without a time of day', async () => {
    expect(await read(both, [...lines, '2026/03/04,,40,0'])).toMatchObject({
      rows: 8,
      skipped: { invalidTime: 1 },
    })
  })
})

describe('group ids', () => {
  const pairs = {
    groupBy: ['site', 'id'],
    window: createWindow(2),
    time: { column: 'time', format: 'Seconds' },
  }
  const createLines = (one: string, other: string, times = [1, 2, 3, 4]): string[] => [
    'time,site,id,x,y',
    ...times.map((time, x) => `${time},a,${x < 2 ? one : other},${x},0`),
  ]

  it.each([
    ['7', '7.0'],
    ['Pump', 'PUMP'],
    ['S\u00FCd', 'Su\u0308d'],
  ])('merges %s and %s and adds a note', async (one, other) => {
    for (const time of [pairs.time, undefined]) {
      const { rows, notes } = await read({ ...pairs, time }, createLines(one, other))
      expect([rows, notes]).toEqual([3, expect.stringContaining('1 ids were merged')])
    }
  })

  it.each([
    ['7', '007'],
    ['1.1', '1.10'],
    ['1e3', '1000'],
    ['12345678901234567890', '12345678901234567891'],
  ])('keeps %s and %s apart', async (one, other) => {
    expect(await read(pairs, createLines(one, other))).toMatchObject({ rows: 2, notes: '' })
  })

  it('keeps two spellings apart if they share a timestamp', async () => {
    const { x, notes } = await read(pairs, createLines('a', 'A', [1, 2, 2, 3]))
    expect([x, notes]).toEqual([['0 1', '2 3'], expect.stringContaining('kept apart')])
  })
})

it('rejects a window that exceeds memory and reports its size', () => {
  const columns = range(400).map((column) => `c${column}`)
  const table = {
    rows: 109_999,
    featureColumns: columns,
    features: new Float32Array(),
    labels: new Float32Array(109_999),
  }
  expect(() =>
    buildSamples(table, { window: { rows: 10_000, order: 'RowsFirst' }, maximumBytes: 1e8 }),
  ).toThrow(/^a window of 10000 rows and 400 columns needs 256.0 MB, more than .*lower window.rows/)
})

it('adds a note about groups that are too short for a sample', async () => {
  const rows = ['a', 'a', 'a', 'b', 'b', 'c'].map((id, x) => `2026-03-01 00:0${x},${id},${x},0`)
  const settings = { groupBy: ['id'], window: createWindow(2), ahead: 1 }
  const { x, notes } = await read(settings, ['time,id,x,y', ...rows])
  expect(x).toEqual(['0 1'])
  expect(notes).toBe('3 rows are not used: 2 groups have fewer than the 3 rows that a sample needs')
})
