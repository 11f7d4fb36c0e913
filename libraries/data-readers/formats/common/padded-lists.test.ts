import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { float64, list, tableFromArrays, tableToIPC } from '@uwdata/flechette'
import { parquetWriteBuffer } from 'hyparquet-writer'
import { afterAll, describe, expect, it } from 'vitest'

import { type TableOptions, readTable } from '../../read.ts'
import { summarizeTable } from '../../survey.ts'
import { getNoteTexts } from '../../table/notes.ts'

type Lists = Record<string, (number[] | null)[]>

const dir = mkdtempSync(join(tmpdir(), 'padding-'))
afterAll(() => rmSync(dir, { recursive: true }))

const toJson = (rows: object[]): string => rows.map((row) => `${JSON.stringify(row)}\n`).join('')

const FORMATS: Record<string, (lists: Lists) => string | Uint8Array> = {
  'JSON lines': (lists) =>
    toJson(
      (lists['x'] ?? []).map((_, row) =>
        Object.fromEntries(Object.entries(lists).map(([name, cells]) => [name, cells[row]])),
      ),
    ),
  Arrow: (lists) => {
    const types = Object.fromEntries(Object.keys(lists).map((name) => [name, list(float64())]))
    return tableToIPC(tableFromArrays(lists, { types }), { format: 'file' }) as Uint8Array
  },
  Parquet: (lists) => {
    const columnData = Object.entries(lists).map(([name, data]) => ({ name, data }))
    const fields = columnData.flatMap(
      ({ name }) =>
        [
          { name, repetition_type: 'OPTIONAL', converted_type: 'LIST', num_children: 1 },
          { name: 'list', repetition_type: 'REPEATED', num_children: 1 },
          { name: 'element', repetition_type: 'OPTIONAL', type: 'DOUBLE' },
        ] as const,
    )
    const schema = [{ name: 'root', num_children: columnData.length }, ...fields]
    return new Uint8Array(parquetWriteBuffer({ columnData, schema }))
  },
}

const LIMITS = { maximumBytes: 2 ** 26, maximumRows: 1e6 }

async function read(content: string | Uint8Array, labels: string[], options: Partial<TableOptions>) {
  const path = join(dir, 'data')
  writeFileSync(path, content)
  return await readTable(path, labels, { ...LIMITS, featureColumns: ['x'], ...options })
}

describe.each(Object.entries(FORMATS))('lists of different lengths in %s', (_, write) => {
  const masked = { featureColumns: ['x', 'mask'], padding: { x: { size: 3, value: 9, mask: 'mask' } } }

  it('pads features with their value and labels with an ignored one, and adds a mask', async () => {
    const table = await read(write({ x: [[], [9, 0, 5], [4]], y: [[1], [1, 0, 1], [0, 1]] }), ['y'], {
      ...masked,
      padding: { ...masked.padding, y: { size: 3 } },
      ignoredLabels: [-100],
      missing: [-100],
    })
    expect([...table.features]).toEqual([9, 9, 9, 0, 0, 0, 9, 0, 5, 1, 1, 1, 4, 9, 9, 1, 0, 0])
    expect([...table.labels]).toEqual([1, NaN, NaN, 1, 0, 1, 0, 1, NaN])
    expect(getNoteTexts(table.notes)).toEqual([
      expect.stringContaining('column "x" has an empty list'),
      expect.stringContaining('the lists of "x" and "y" differ in length'),
    ])
  })

  it('has no note if each position has its label', async () => {
    const options = { ...masked, padding: { ...masked.padding, y: { size: 3 } }, ignoredLabels: [-100] }
    const { notes } = await read(write({ x: [[9, 0], [4]], y: [[1, 0], [0]] }), ['y'], options)
    expect(notes).toBeUndefined()
  })

  it('uses a mask that the file holds', async () => {
    const { features } = await read(write({ x: [[4, 9]], mask: [[1, 0]] }), [], masked)
    expect([...features]).toEqual([4, 9, 9, 1, 0, 0])
  })

  it('rejects a list that is too long, or cuts and counts it', async () => {
    const content = write({ x: [[1], [1, 2, 3], [4, 5, 6, 7]] })
    await expect(read(content, [], { padding: { x: { size: 2 } } })).rejects.toThrow(
      /(line|row) 2, column "x" has 3 values, but its padding.size is 2; .* padding.tooLong: Cut/,
    )
    const { features, notes } = await read(content, [], { padding: { x: { size: 2, value: 0, cut: true } } })
    expect([...features]).toEqual([1, 0, 1, 2, 4, 5])
    expect(notes).toEqual(['2 lists are longer than padding.size and cut at the end'])
  })

  it('treats an absent list as missing, not as empty', async () => {
    const content = write({ x: [null, [1]] })
    await expect(read(content, [], masked)).rejects.toThrow(/(line|row) 1, array "x" is empty/)
    const { features } = await read(content, [], { ...masked, optionalColumns: ['x'] })
    expect([...features]).toEqual([NaN, NaN, NaN, 0, 0, 0, 1, 9, 9, 1, 0, 0])
  })

  it.each([
    ['shorter', { x: [[1, 2], [3]], y: [[1], [1]] }],
    ['longer', { x: [[1], [2, 3]], y: [[1], [1]] }],
    ['shorter label', { x: [[1], [2], [3]], y: [[1, 1], [1], [1]] }],
  ])('names the setting if a %s list has no padding', async (_, lists) => {
    await expect(read(write(lists), ['y'], {})).rejects.toThrow(/lengths differ.* set padding for the column/)
  })
})

describe('padding', () => {
  it('stays out of the survey', async () => {
    const rows = Array.from({ length: 40 }, (_, row) => ({ x: row % 2 ? [row] : [row, row, row] }))
    const table = await read(toJson(rows), [], { padding: { x: { size: 5 } } })
    const samples = Uint32Array.from(rows.keys())
    const [column] = summarizeTable(table, samples, { minimum: 10, columns: 1, classes: 0 }).columns
    expect(column).toMatchObject({ count: 80, mean: 19.25 })
  })

  it('pads named classes, and a list that is both feature and label', async () => {
    const table = await read(toJson([{ x: [1] }, { x: [1, 2, 1] }]), ['x'], {
      padding: { x: { size: 2, value: 0, cut: true } },
      labelClasses: ['2', '1'],
      ignoredLabels: [-1],
    })
    expect([[...table.features], [...table.labels], table.cutLists]).toEqual([
      [1, 0, 1, 2],
      [1, NaN, 1, 0],
      1,
    ])
  })

  it('finds a renamed list in a record, skips status messages, and reads late long lists', async () => {
    const rows = [{ status: 'up' }, ...Array<object>(1000).fill({ a: { ids: [1] } }), { a: { ids: [1, 2] } }]
    const table = await read(toJson(rows), [], {
      featureColumns: ['x', 'mask'],
      padding: { x: { size: 2, value: 0, mask: 'mask' } },
      rename: { 'a.ids': 'x' },
      protectedUnit: {},
    })
    expect([...table.features.slice(-8)]).toEqual([1, 0, 1, 0, 1, 2, 1, 1])
    expect([table.skipped, table.notes]).toEqual([{ otherMessage: 1 }, undefined])
  })

  it('adds up the cut lists of all files', async () => {
    mkdirSync(join(dir, 'many'))
    for (const [name, write] of Object.entries(FORMATS))
      writeFileSync(join(dir, 'many', name), write({ x: [[1, 2], [3]] }))
    const options = { ...LIMITS, featureColumns: ['x'], padding: { x: { size: 1, cut: true } } }
    const { notes } = await readTable(join(dir, 'many', '*'), [], options)
    expect(getNoteTexts(notes)).toEqual(['3 lists are longer than padding.size and cut at the end'])
  })

  it.each([[5], ['a b'], [[[1, 2]]]])('rejects %j, which is no list of values', async (x) => {
    await expect(read(toJson([{ x }]), [], { padding: { x: { size: 2 } } })).rejects.toThrow(
      'line 1, column "x" is not a list of single values',
    )
  })
})

it('rejects padding for a format without lists', async () => {
  await expect(read('x,y\n1,2\n', ['y'], { padding: { y: { size: 2 } } })).rejects.toThrow(
    'column "y" has padding.size 2, but holds no lists to pad',
  )
})
