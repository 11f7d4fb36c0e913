// What the survey discloses about single cells, for each way in which rows become samples.
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { describe, expect, it } from 'vitest'

import { sequentialIndices } from '#training/runtime/samples.ts'
import { readTable, type TableOptions } from './read.ts'
import { summarizeTable } from './survey.ts'

type Cell = (row: number) => number | null

interface Layout {
  readonly name: string
  readonly options?: Partial<TableOptions>
  readonly isArray?: boolean
  readonly isLabel?: boolean
}

const ROWS = 200
const LAYOUTS: Layout[] = [
  { name: 'a column' },
  { name: 'an array', isArray: true },
  { name: 'windows', options: { window: { rows: 24, order: 'RowsFirst' } } },
  { name: 'windows by column', options: { window: { rows: 24, order: 'ColumnsFirst' } } },
  { name: 'a label', isLabel: true },
  { name: "a forecast's label", isLabel: true, options: { ahead: 1, steps: 12 } },
]

async function survey({ options, isArray, isLabel }: Layout, cell: Cell) {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'survey-'))
  const lines = Array.from({ length: ROWS }, (_, row) => {
    const x = isArray ? new Array<number | null>(16).fill(cell(row)) : cell(row)
    return `${JSON.stringify({ age: row, x, y: cell(row) ?? 0 })}\n`
  })
  const path = join(dir.path, 'rows.jsonl')
  await writeFile(path, lines.join(''))
  const columns = { featureColumns: ['age', 'x'], optionalColumns: ['x'] }
  const table = await readTable(path, ['y'], {
    maximumBytes: 2 ** 26,
    maximumRows: ROWS,
    ...columns,
    ...options,
  })
  const summary = summarizeTable(table, sequentialIndices(table.rows), { minimum: 20, columns: 2, labels: 1 })
  expect(summary.columns[0]).not.toHaveProperty('coarse')
  return isLabel ? summary.labels?.columns[0] : summary.columns[1]
}

describe.each(LAYOUTS)('the survey of $name', (layout) => {
  it.each<[string, Cell]>([
    ['zeros', () => 0],
    ['ordinary values', (row) => 30 + (row % 7)],
  ])('is the same for different outliers among %s', async (_, others) => {
    const withOutlier = (value: number) => survey(layout, (row) => (row === 100 ? value : others(row)))
    const summary = await withOutlier(7731.94)
    expect(summary).toEqual(await withOutlier(31_000))
    expect(summary).toMatchObject({ coarse: true, mean: 0, squares: summary!.count * 1000 ** 2 })
  })

  it.each([
    [9, true],
    [10, undefined],
  ])('needs ten rows that differ from the others: %d', async (count, coarse) => {
    const summary = await survey(layout, (row) => (row >= 100 && row < 100 + count ? 38 : 37))
    expect(summary?.coarse).toBe(coarse)
    expect(summary?.mean).toBeCloseTo(37, 0)
  })
})

describe('the survey of a few cells that windows repeat often enough', () => {
  it.each([
    [[7731.94], 10_000],
    [[-31_000], 10_000],
    [[0], 1],
    [[1013, 1013, 1013], 1000],
    [[36.1, 36.2, 36.3, 36.4, 36.5, 36.6, 36.7, 36.8, 36.9], 100],
  ])('reports only the order of magnitude of %j', async (cells, magnitude) => {
    const summary = await survey(LAYOUTS[2]!, (row) => cells[row - 100] ?? null)
    const count = 24 * cells.length
    const sparse = { count, missing: 24 * (ROWS - 23) - count, magnitude }
    expect(summary).toEqual({ count: 0, mean: 0, squares: 0, missing: 0, sparse })
  })
})

describe.each([undefined, '0'])('the survey of delayed labels with otherwise: %s', (otherwise) => {
  /** A label serves 15 samples. The first samples get none in time, and the second label is ignored. */
  async function surveyDelayed(cell: Cell) {
    await using dir = await mkdtempDisposable(join(tmpdir(), 'survey-'))
    const formatTime = (minute: number): string => new Date(Date.UTC(2026, 0, 1, 0, minute)).toISOString()
    const readings = Array.from({ length: 640 }, (_, row) => `${formatTime(row)},${row % 7}\n`)
    const labels = Array.from(
      { length: 40 },
      (_, row) => `${formatTime(15 * row + 37)},${row === 1 ? -1 : cell(row)}\n`,
    )
    await writeFile(join(dir.path, 'x.csv'), `t,x\n${readings.join('')}`)
    await writeFile(join(dir.path, 'y.csv'), `t,y\n${labels.join('')}`)
    const table = await readTable(join(dir.path, 'x.csv'), ['y'], {
      maximumBytes: 2 ** 26,
      maximumRows: 1000,
      featureColumns: ['x'],
      ignoredLabels: [-1],
      time: { column: 't', format: 'Auto', timeZone: 'UTC' },
      labelsFrom: { file: 'y.csv', withinSeconds: 900, otherwise },
    })
    const samples = sequentialIndices(table.rows).subarray(4)
    return summarizeTable(table, samples, { minimum: 20, columns: 1, labels: 1 }).labels?.columns[0]
  }

  it('is the same for different outliers', async () => {
    const withOutlier = (value: number) => surveyDelayed((row) => (row === 11 ? value : 0))
    const summary = await withOutlier(7731.94)
    expect(summary).toMatchObject({ coarse: true, mean: 0 })
    expect(summary).toEqual(await withOutlier(15_000))
  })

  it.each([
    [9, true],
    [10, undefined],
  ])('needs ten labels that differ from the others: %d', async (count, coarse) => {
    const summary = await surveyDelayed((row) => (row >= 10 && row < 10 + count ? 1 : 0))
    expect([summary?.count !== 0, summary?.coarse]).toEqual([true, coarse])
  })
})
