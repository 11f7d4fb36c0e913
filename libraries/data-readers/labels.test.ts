// Tests forecasts of several steps, ignored labels, data without labels, and the notes about labels.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'

import { DatasetConfiguration } from './configuration.ts'
import { fitToModel, readDataset, toSamples } from './dataset.ts'
import { type Columns, FORMATS } from './formats/testing/files.ts'
import { getNoteTexts } from './table/notes.ts'
import { splitSamples } from './testing/samples.ts'
import { gatherInputs } from './windows/inputs.ts'
import { aManifest } from './testing/models.ts'

let path: string
beforeEach(() => {
  path = join(mkdtempSync(join(tmpdir(), 'labels-')), 'data')
})
afterEach(() => {
  rmSync(join(path, '..'), { recursive: true })
})

function read(content: Columns | string, settings: object, format = 'CSV') {
  if (typeof content === 'string') writeFileSync(path, content)
  else FORMATS[format]?.(path, content)
  return readDataset(DatasetConfiguration.parse({ path, labelColumns: ['y'], ...settings }))
}

const count = (length: number, from = 0): number[] => Array.from({ length }, (_, at) => from + at)
const TAIL = { kind: HoldoutSplit.TAIL, seed: 0 }

describe('the message for invalid cells', () => {
  it('names an array once, and counts its lines', async () => {
    const lines = '{"x":1,"y":[7,7,7]}\n'.repeat(3)
    const { message } = (await read(lines, { labelClasses: ['a', 'b'] }).catch(
      (error: unknown) => error,
    )) as Error
    expect(message.match(/array "y"/g)).toHaveLength(1)
    expect(message).toContain('(and 2 more lines like it)')
  })

  it('suggests categories for text in a named column', async () => {
    await expect(read('x,y\nshop,1\nweb,0\n', { featureColumns: ['x'] })).rejects.toThrow(
      "list them in the column's categories",
    )
  })
})

describe('a forecast', () => {
  const series = { x: count(7), y: count(7, 10) }
  const window = { rows: 2, order: 'RowsFirst' }

  it('has one label per step, and the last known value of a column that is not an input', async () => {
    const table = await read(series, { window, ahead: 2, steps: 3 })
    const { labels, lastKnown, labelColumns } = table
    expect([...gatherInputs(table)]).toEqual([0, 1, 1, 2])
    expect([...labels]).toEqual([13, 14, 15, 14, 15, 16])
    expect(lastKnown).toEqual(Float32Array.of(11, 12))
    expect(labelColumns).toEqual(['y[+2]', 'y[+3]', 'y[+4]'])
  })

  it('bins the last known value like the labels', async () => {
    const { labels, lastKnown = [] } = await read(series, { ahead: 1, labelLimits: [12] })
    expect([...labels]).toEqual([1, 0, 0, 0, 0, 0])
    expect([...lastKnown]).toEqual([1, 1, 0, 0, 0, 0])
  })

  it('orders the labels of several columns by step, and rejects a model with the other order', async () => {
    const table = await read({ ...series, z: count(7, 20) }, { labelColumns: ['y', 'z'], ahead: 1, steps: 3 })
    expect([...table.labels.subarray(0, 6)]).toEqual([11, 21, 12, 22, 13, 23])
    expect(() => toSamples(table, aManifest({ input: [1], label: [2, 3] }))).toThrow(
      '[batch, 3, 2], the model',
    )
  })

  it('takes no step from beyond a gap', async () => {
    const settings = { time: { column: 't', format: 'Seconds' }, ahead: 1, steps: 2 }
    const gaps = { window: { ...window, rows: 1, maximumGapSeconds: 1 } }
    const table = await read({ ...series, t: [0, 1, 2, 9, 10, 11, 12] }, { ...settings, ...gaps })
    expect([[...table.labels], table.skipped]).toEqual([[11, 12, 14, 15, 15, 16], { gap: 2 }])
  })

  it('shares no time between training and held-out samples, and no sample between groups', async () => {
    const size = fc.integer({ min: 1, max: 4 })
    const property = fc.property(size, size, size, async (rows, ahead, steps) => {
      // A value is its time, plus 100 in the second group.
      const columns = { t: [...count(50), ...count(50)], y: [...count(50), ...count(50, 100)] }
      const table = await read(
        { ...columns, g: columns.y.map((value) => Number(value >= 100)) },
        {
          featureColumns: ['y'],
          time: { column: 't', format: 'Seconds' },
          groupBy: ['g'],
          window: { ...window, rows },
          ahead,
          steps,
        },
      )
      const samples = toSamples(table, aManifest({ input: [rows], label: [steps] }))
      const { training, heldOut } = splitSamples(samples, { ...TAIL, fraction: 0.2, spans: table.spans }, '')
      const toTimes = (values: Iterable<number>) => [...values].map((value) => value % 100)
      expect(Math.max(...toTimes(training.y))).toBeLessThan(Math.min(...toTimes(heldOut.x)))
      const last = [...heldOut.x].filter((_, at) => at % rows === rows - 1)
      expect([...(heldOut.lastKnown ?? [])]).toEqual(last)
      expect([...heldOut.y]).toEqual(last.flatMap((value) => count(steps, value + ahead)))
    })
    await fc.assert(property, { numRuns: 20 })
  })
})

describe.each(Object.keys(FORMATS))('in %s', (format) => {
  const padded = { x: [1, 2, 3], y: [1, -100, -100], z: [-100, -100, 0] }
  const ignoring = { labelColumns: ['y', 'z'], ignoredLabels: [-100] }

  it.each([
    { as: 'class numbers', settings: {}, classes: 2, want: [1, -1, -1, 0] },
    { as: 'named classes', settings: { labelClasses: ['1', '0'] }, classes: 2, want: [0, -1, -1, 1] },
    { as: 'binned numbers', settings: { labelLimits: [0.5] }, classes: 2, want: [0, -1, -1, 1] },
    { as: 'numbers', settings: {}, classes: undefined, want: [1, NaN, NaN, 0] },
  ])('marks ignored $as, and drops samples that have only those', async ({ settings, classes, want }) => {
    const table = await read(padded, { ...ignoring, ...settings }, format)
    const { x, y } = toSamples(
      table,
      aManifest({ input: [1], label: [2], ignores: true, ...(classes && { classes }) }),
    )
    expect([[...x], [...y], table.skipped]).toEqual([[1, 3], want, { ignoredLabel: 1 }])
  })

  it.each([[['y']], [['y', 'absent']]])(
    'keeps unlabeled rows, and omits the label columns %j',
    async (labelColumns) => {
      const table = await read(
        { a: [1, 2], y: ['ok', null], b: [3, 4] },
        { labelColumns, unlabeled: true },
        format,
      )
      const { x, y } = toSamples(table, aManifest({ input: [2], label: [0] }))
      expect([[...x], [...y]]).toEqual([[1, 3, 2, 4], []])
    },
  )

  it('reads undeclared categories as the next index if asked to', async () => {
    const categories = { featureCategories: { a: ['N', 'S'] }, optionalColumns: ['a'], otherCategory: true }
    const settings = { labelColumns: [], unlabeled: true, featureColumns: ['a'], ...categories }
    const { features } = await read({ a: ['S', 'W', null], b: [1, 2, 3] }, settings, format)
    expect([...features]).toEqual([1, 2, NaN])
  })
})

describe('ignored labels', () => {
  it('rejects data in which nothing counts', async () => {
    await expect(read({ x: [1], y: [9] }, { ignoredLabels: [9] })).rejects.toThrow('are listed in ignore')
  })

  it('suggests ignore for padding', async () => {
    const table = await read({ x: [1], y: [0], z: [-100] }, { labelColumns: ['y', 'z'] })
    expect(() => toSamples(table, aManifest({ input: [1], label: [2], classes: 2 }))).toThrow(
      'add it to ignore',
    )
  })
})

describe('data without labels', () => {
  const unlabeled = { labelColumns: [], unlabeled: true }

  it.each(['a;b\n1,5;2\n', 'a\tb\n1.5\t2\n', 'Daily report\na,b\n1.5,2\n', 'Report,\na,b\n1.5,2\n'])(
    'has its header found in %j',
    async (text) => {
      const { featureColumns, features } = await read(text, unlabeled)
      expect([featureColumns, [...features]]).toEqual([
        ['a', 'b'],
        [1.5, 2],
      ])
    },
  )

  it('does not lose its first row to a missing header', async () => {
    await expect(read('1,2\n3,4\n', unlabeled)).rejects.toThrow('csv.header')
    expect((await read('1,2\n3,4\n', { ...unlabeled, csv: { header: ['a', 'b'] } })).rows).toBe(2)
  })

  it('forms windows from long form', async () => {
    const long = { t: [0, 0, 1, 1], tag: ['a', 'b', 'a', 'b'], value: [1, 2, 3, 4] }
    const table = await read(long, {
      ...unlabeled,
      featureColumns: ['a', 'b'],
      window: { rows: 2, order: 'ColumnsFirst' },
      time: { column: 't', format: 'Seconds' },
      longForm: { tagColumn: 'tag', valueColumn: 'value' },
    })
    expect([...gatherInputs(table)]).toEqual([1, 3, 2, 4])
  })

  it('is rejected by a model that takes labels', async () => {
    const table = await read({ a: [1], b: [2] }, { labelColumns: [], optionalLabels: true })
    expect(() => toSamples(table, aManifest({ input: [1], label: [1] }))).toThrow('no label column is set')
  })

  it('results from a model that takes none, with a note', async () => {
    const data = fitToModel(await read({ a: [1], y: [2] }, {}), aManifest({ input: [1], label: [0] }))
    expect([data.labels.length, data.notes]).toEqual([0, [expect.stringContaining('takes no labels')]])
  })
})

it.each([
  { size: 7319, rows: 20, settings: {}, want: ['far above unit scale'] },
  { size: 0.0007319, rows: 20, settings: {}, want: ['far below unit scale'] },
  { size: 50, rows: 20, settings: {}, want: [] },
  { size: 7319, rows: 19, settings: {}, want: [] },
  { size: 7319, rows: 20, settings: { scaledLabels: true }, want: [] },
])('notes $want for $rows labels of $size with $settings', async ({ size, rows, settings, want }) => {
  const table = await read({ x: count(rows), y: count(rows).fill(size) }, settings)
  const { notes = [] } = fitToModel(table, aManifest({ input: [1], label: [1] }))
  expect(getNoteTexts(notes).map((note) => /far \w+ unit scale/.exec(note)?.[0])).toEqual(want)
  expect(getNoteTexts(notes).join()).not.toMatch(/\d/)
})
