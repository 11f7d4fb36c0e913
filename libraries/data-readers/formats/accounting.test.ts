// In every format, rows read plus rows skipped must equal rows written.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { type Skipped, countSkipped } from '#federation/wire/reports/skipped.ts'

import { type TableOptions, readTable } from '../read.ts'
import { type Columns, FORMATS } from './testing/files.ts'

const OPTIONS: TableOptions = {
  maximumBytes: 2 ** 20,
  maximumRows: 1000,
  missing: [-999],
  time: { column: 'at', format: 'Auto', timeZone: 'UTC' },
  groupBy: ['id'],
}
const START = Date.UTC(2026, 2, 4)

/** The cells that each fault overwrites. Some faults also remove the feature. */
const FAULTS = [
  { cells: { at: 'soon' }, reason: 'invalidTime' },
  { cells: { at: null, x: null }, reason: 'invalidTime' },
  { cells: { id: null }, reason: 'missingGroup' },
  { cells: { y: null }, reason: 'missingLabel' },
  { cells: { y: null, x: null }, reason: 'missingLabel' },
] as const
const DECLARED = { cells: { y: -999 }, reason: 'missingLabel' } as const
type Fault = (typeof FAULTS)[number] | typeof DECLARED | undefined

let folder: string
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'accounting-'))
})
afterAll(async () => {
  await rm(folder, { recursive: true })
})

function createColumns(faults: readonly Fault[]): Columns {
  const rows = faults.map((fault, row) => ({
    x: row,
    at: new Date(START + row * 1000).toISOString(),
    id: `d${row % 3}`,
    y: row % 2,
    ...fault?.cells,
  }))
  const names = ['x', 'at', 'id', 'y'] as const
  return Object.fromEntries(names.map((name) => [name, rows.map((row) => row[name])]))
}

const goodRows = (count: number): Fault[] => Array.from({ length: count }, () => undefined)

/**
 * Generates shuffled rows. Up to 10 % of the rows are bad. Any number of rows may have a label that is declared as a
 * missing value.
 */
const files = fc
  .tuple(fc.array(fc.constantFrom(...FAULTS), { maxLength: 6 }), fc.nat(20), fc.nat(30))
  .chain(([bad, good, declared]) => {
    const all = [...bad, ...goodRows(1 + good + 9 * bad.length), ...goodRows(declared).map(() => DECLARED)]
    return fc.shuffledSubarray(all, { minLength: all.length })
  })

describe.each(Object.entries(FORMATS))('%s', (name, write) => {
  async function read(columns: Columns) {
    const path = join(folder, name)
    write(path, columns)
    return await readTable(path, ['y'], OPTIONS)
  }

  it('either reads or skips every row, and keeps the columns aligned', async () => {
    const property = fc.property(files, async (faults) => {
      const { rows, skipped = {}, features, labels, spans = [] } = await read(createColumns(faults))
      const kept = [...faults.keys()].filter((row) => !faults[row])
      const want: Skipped = {}
      for (const fault of faults) if (fault) countSkipped(want, fault.reason)
      expect(skipped).toEqual(want)
      expect(Object.values(skipped).reduce((sum, count) => sum + count, rows)).toBe(faults.length)
      expect([...features]).toEqual(kept)
      expect([...labels]).toEqual(kept.map((row) => row % 2))
      expect([...spans]).toEqual(kept.flatMap((row) => [START + row * 1000, START + row * 1000]))
    })
    await fc.assert(property, { numRuns: 30 })
  })

  it('counts a row only once even if it has several faults', async () => {
    const columns = createColumns(goodRows(3))
    const { rows, skipped = {} } = await read({ ...columns, id: ['a', null, 'a'], y: [0, null, 1] })
    expect([rows, Object.values(skipped)]).toEqual([2, [1]])
  })

  it('rejects more than 10 % bad rows', async () => {
    const faults = [...goodRows(17), FAULTS[0], FAULTS[2], FAULTS[3]]
    await expect(read(createColumns(faults))).rejects.toThrow('3 of 20 rows cannot be used')
  })

  it('rejects a missing feature unless its row is skipped for another reason', async () => {
    const columns = { ...createColumns([undefined, FAULTS[3], undefined]), x: [1, 2, null] }
    await expect(read(columns)).rejects.toThrow(/(row 3|line [34]), column 1 /)
  })
})
