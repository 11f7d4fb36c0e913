// Reads the rows of a file, whatever its format: that is found out from its first bytes.
import { open } from 'node:fs/promises'

import { contentOf } from '../table/content.ts'
import { Mismatch } from '../table/header.ts'
import type { Rows } from '../table/rows.ts'
import { TableReader } from '../table/table-reader.ts'
import { Unreadable } from '../table/unreadable.ts'
import { JsonLinesReader, looksLikeJson } from './json-lines.ts'
import type { Limits } from '../table/together.ts'
import type { TableSettings } from '../table/settings.ts'
import { readNpy, readNpz } from './numpy.ts'
import { readParquet } from './parquet.ts'
import { readReadings } from './readings.ts'
import { readSqlite } from './sqlite.ts'

type Read = (path: string, settings: TableSettings, limits: Limits) => Promise<Rows>

/** By their first bytes. */
const BINARY: readonly (readonly [start: string, read: Read])[] = [
  ['PAR1', readParquet],
  ['\u0093NUMPY', readNpy],
  ['PK\u0003\u0004', readNpz],
  ['SQLite format 3\0', readSqlite],
]
const START_BYTES = 16
const CONTROL = /[^\t\n\r -\u00FF]/
const PACKED = 'only text may be compressed with gzip or zstd; unpack it'

export async function readRows(path: string, settings: TableSettings, limits: Limits): Promise<Rows> {
  if (settings.collected) return await readReadings(path, settings, limits)
  const start = await startOf(path)
  const read = binaryReader(start) ?? readText
  return await read(path, settings, limits)
}

async function startOf(path: string): Promise<string> {
  await using file = await open(path)
  const { buffer, bytesRead } = await file.read(Buffer.alloc(START_BYTES), 0, START_BYTES, 0)
  return buffer.toString('latin1', 0, bytesRead)
}

async function readText(path: string, settings: TableSettings, limits: Limits): Promise<Rows> {
  const read = async (prepare: (chunk: Buffer) => Buffer, breaksAtZeros = true): Promise<Rows> => {
    let reader: JsonLinesReader | TableReader | undefined
    for await (const { chunk, total } of contentOf(path, limits.maximumBytes, settings.csv?.encoding)) {
      reader ??= textReader(chunk, settings, limits, breaksAtZeros)
      reader.read(prepare(chunk), total)
    }
    return await (reader ?? new TableReader(settings, limits.maximumRows)).end()
  }
  const start: { text?: string } = {}
  try {
    return await read((chunk) => {
      start.text ??= chunk.toString('latin1')
      return chunk
    })
  } catch (error) {
    const isInvalid = error instanceof Unreadable || error instanceof Mismatch
    const { text = '' } = start
    const [hasReturns, hasZeros] = [hasReturnsInLines(text), hasZeroInFirstLine(text)]
    if (!isInvalid || !(hasReturns || hasZeros)) throw error
    // Release 0.1.0 ended lines at LF only, and read these files.
    const prepare = hasReturns ? withReturnsAsSpaces : (chunk: Buffer) => chunk
    return await read(prepare, !hasZeros).catch(() => Promise.reject(error))
  }
}

/** `paste` leaves a CR before a comma when it joins files from Windows. There it is white space, and only LF ends a line. */
function hasReturnsInLines(text: string): boolean {
  return text.includes('\n') && /\r[^\n]/.test(text)
}

/** A column name may contain a byte of 0, which otherwise marks a line that was cut off. */
function hasZeroInFirstLine(text: string): boolean {
  return text.trimStart().split('\n', 1).join().includes('\0')
}

function withReturnsAsSpaces(chunk: Buffer): Buffer {
  return Buffer.from(chunk.toString('latin1').replaceAll('\r', ' '), 'latin1')
}

function textReader(
  start: Buffer,
  settings: TableSettings,
  limits: Limits,
  breaksAtZeros: boolean,
): JsonLinesReader | TableReader {
  if (binaryReader(start.toString('latin1', 0, START_BYTES))) throw new Unreadable(PACKED)
  if (!settings.csv && looksLikeJson(start)) return new JsonLinesReader(settings, limits)
  return new TableReader(settings, limits.maximumRows, breaksAtZeros)
}

function binaryReader(start: string): Read | undefined {
  // A column name may begin with PAR1. These formats have a control character in their first bytes, unless cut off.
  if (start !== 'PAR1' && !CONTROL.test(start)) return undefined
  return BINARY.find(([first]) => start.startsWith(first))?.[1]
}
