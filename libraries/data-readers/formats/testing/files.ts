// Writes the same columns in every supported file format.
import { rmSync, writeFileSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'

import { float64, tableFromArrays, tableToIPC } from '@uwdata/flechette'
import { parquetWriteBuffer } from 'hyparquet-writer'

import { zip } from './zip.ts'
import { toSheet, workbook } from './workbook.ts'

export type Cell = number | string | boolean | null
/** Keyed by column name. All columns have the same length. */
export type Columns = Readonly<Record<string, readonly Cell[]>>

export const FORMATS: Readonly<Record<string, (path: string, columns: Columns) => void>> = {
  CSV: (path, columns) => {
    const lines = [Object.keys(columns), ...toRows(columns)]
    writeFileSync(path, lines.map((cells) => `${cells.map(quoteCell).join(',')}\n`).join(''))
  },
  'JSON lines': (path, columns) => {
    writeFileSync(
      path,
      toObjects(columns)
        .map((object) => `${JSON.stringify(object)}\n`)
        .join(''),
    )
  },
  'JSON array': (path, columns) => writeFileSync(path, JSON.stringify(toObjects(columns), undefined, 1)),
  Excel: (path, columns) =>
    writeFileSync(path, workbook({ Data: toSheet([Object.keys(columns), ...toRows(columns)]) })),
  Parquet: (path, columns) => {
    const columnData = Object.entries(columns).map(([name, data]) => ({
      name,
      data: [...data],
      ...(data.some((cell) => typeof cell === 'number') && { type: 'DOUBLE' as const }),
    }))
    writeFileSync(path, Buffer.from(parquetWriteBuffer({ columnData })))
  },
  Arrow: (path, columns) => {
    const numeric = Object.entries(columns).filter(([, cells]) =>
      cells.some((cell) => typeof cell === 'number'),
    )
    const types = Object.fromEntries(numeric.map(([name]) => [name, float64()]))
    const table = tableFromArrays(
      Object.entries(columns).map(([name, cells]): [string, Cell[]] => [name, [...cells]]),
      { types },
    )
    writeFileSync(path, tableToIPC(table, { format: 'file' }) as Uint8Array)
  },
  SQLite: (path, columns) => {
    rmSync(path, { force: true })
    using database = new DatabaseSync(path)
    database.exec('PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF')
    const names = Object.keys(columns).map((name) => `"${name.replaceAll('"', '""')}"`)
    database.exec(`CREATE TABLE history (${names.join(', ')})`)
    const insert = database.prepare(`INSERT INTO history VALUES (${names.map(() => '?').join(', ')})`)
    database.exec('BEGIN')
    for (const cells of toRows(columns))
      insert.run(...cells.map((cell) => (typeof cell === 'boolean' ? Number(cell) : cell)))
    database.exec('COMMIT')
  },
  npy: (path, columns) => writeFileSync(path, structuredArray(columns)),
  npz: (path, columns) => {
    const arrays = Object.entries(columns).map(([name, cells]) => {
      const { type, bytes } = encode(cells)
      return [`${name}.npy`, npy(`'${type}'`, `(${cells.length},)`, bytes)] as const
    })
    writeFileSync(path, zip(Object.fromEntries(arrays)))
  },
}

function toObjects(columns: Columns): object[] {
  const names = Object.keys(columns)
  return toRows(columns).map((cells) =>
    Object.fromEntries<Cell>(cells.map((cell, at) => [names[at] ?? '', cell])),
  )
}

function toRows(columns: Columns): Cell[][] {
  const all = Object.values(columns)
  return (all[0] ?? []).map((_, row) => all.map((cells) => cells[row] ?? null))
}

function quoteCell(cell: Cell): string {
  return cell === null ? '' : `"${String(cell).replaceAll('"', '""')}"`
}

/** @param shape a Python tuple literal */
export function npy(descr: string, shape: string, elements: Buffer, isFortran = false): Buffer {
  const order = isFortran ? 'True' : 'False'
  const header = Buffer.from(`{'descr': ${descr}, 'fortran_order': ${order}, 'shape': ${shape}, }\n`)
  const isLong = header.length >= 2 ** 16
  const length = Buffer.alloc(isLong ? 4 : 2)
  length.writeUIntLE(header.length, 0, length.length)
  const version = Buffer.of(isLong ? 2 : 1, 0)
  return Buffer.concat([Buffer.from('\u0093NUMPY', 'latin1'), version, length, header, elements])
}

function structuredArray(columns: Columns): Buffer {
  const fields = Object.entries(columns).map(([name, cells]) => ({ name, ...encode(cells) }))
  const rows = Object.values(columns)[0]?.length ?? 0
  const elements = Buffer.alloc(fields.reduce((sum, { bytes }) => sum + bytes.length, 0))
  let at = 0
  for (let row = 0; row < rows; row++)
    for (const { bytes, size } of fields) at += bytes.copy(elements, at, row * size, (row + 1) * size)
  const descr = fields.map(({ name, type }) => `(${JSON.stringify(name)}, '${type}')`).join(', ')
  return npy(`[${descr}]`, `(${rows},)`, elements)
}

/** Encodes a column as float64, or as strings if any cell is a string. */
function encode(cells: readonly Cell[]): { type: string; size: number; bytes: Buffer } {
  if (!cells.some((cell) => typeof cell === 'string')) {
    const numbers = Float64Array.from(cells, (cell) => (cell === null ? NaN : Number(cell)))
    return { type: '<f8', size: 8, bytes: Buffer.from(numbers.buffer) }
  }
  const texts = cells.map((cell) => String(cell ?? ''))
  const maxLength = texts.reduce((most, text) => Math.max(most, text.length), 1)
  const padded = texts.map((text) => text.padEnd(maxLength, '\0')).join('')
  const codes = Uint32Array.from({ length: padded.length }, (_, at) => padded.charCodeAt(at))
  return { type: `<U${maxLength}`, size: 4 * maxLength, bytes: Buffer.from(codes.buffer) }
}
