// Reads a plain or compressed text file as CSV, JSON lines or a JSON array.
import { readTextChunks } from './text-chunks.ts'
import type { DetectedFormat } from '../table/detected-format.ts'
import { toNotesField } from '../table/notes.ts'
import type { Rows } from '../table/table.ts'
import type { Limits, TableSettings } from '../table/settings.ts'
import { ManyShortRowsError } from './csv/short-rows.ts'
import { type Leniency, CsvReader } from './csv/csv.ts'
import { MismatchError, UnreadableError } from '../table/errors.ts'
import { JsonLinesReader, looksLikeJson } from './json/json-lines.ts'
import { detectBinaryFormat } from './signatures.ts'
import { JsonArrayReader, looksLikeJsonArray } from './json/json-array.ts'

const COMPRESSED_BINARY = 'only text files may be compressed with gzip or zstd; decompress it'
const RETURNS_AS_SPACES = 'carriage returns inside lines are read as spaces'

interface Attempt extends Leniency {
  readonly hasReturnsAsSpaces?: boolean
  readonly isJson?: boolean
  readonly onStart?: (chunk: Buffer) => void
}

type TextReader = Pick<CsvReader, 'read' | 'end'>
type Read = (attempt: Attempt) => Promise<Rows>

export async function readText(path: string, settings: TableSettings, limits: Limits): Promise<Rows> {
  const read: Read = async (attempt) => await readOnce(path, settings, limits, attempt)
  let start = ''
  let first: Rows
  try {
    first = await read({ onStart: (chunk) => (start = chunk.toString('latin1')) })
  } catch (error) {
    if (!settings.csv && hasObjectInSecondLine(start)) return await read({ isJson: true })
    // The lenient attempts let one line decide how all are read.
    if (settings.protectedUnit) throw error
    return await recover(error, read, start)
  }
  return settings.protectedUnit ? first : await preferLenient(first, read, start, settings)
}

/** Reads a file with broken lines again as release 0.1.0 did, and returns the better result. */
async function preferLenient(first: Rows, read: Read, start: string, settings: TableSettings): Promise<Rows> {
  const attempt = countBroken(first) > 0 ? getLegacyAttempt(start) : undefined
  if (!attempt) return first
  const second = await read(attempt).catch(() => undefined)
  if (second && second.rows >= first.rows && countBroken(second) < countBroken(first)) return second
  // The second attempt overwrote the caller's key columns, so read again.
  return settings.extraKeys ? await read({}) : first
}

/** Retries with lenient options. Short rows are allowed only as a last resort: a stray CR also shortens rows. */
async function recover(error: unknown, read: Read, start: string): Promise<Rows> {
  const hasShortRows = error instanceof ManyShortRowsError
  if (!hasShortRows && !(error instanceof UnreadableError || error instanceof MismatchError)) throw error
  const attempt = getLegacyAttempt(start)
  const rows = attempt && (await read(attempt).catch(() => undefined))
  if (rows) return rows
  if (!hasShortRows) throw error
  return await read({ ...attempt, allowsShortRows: true })
}

/** Emulates release 0.1.0, where only LF ended a line. Returns undefined if the first chunk is unaffected. */
function getLegacyAttempt(start: string): Attempt | undefined {
  const hasReturnsAsSpaces = hasReturnsInLines(start)
  const allowsZeros = hasZeroInFirstLine(start)
  return hasReturnsAsSpaces || allowsZeros ? { hasReturnsAsSpaces, allowsZeros } : undefined
}

async function readOnce(
  path: string,
  settings: TableSettings,
  limits: Limits,
  attempt: Attempt,
): Promise<Rows> {
  let reader: TextReader | undefined
  let wrapping: Omit<DetectedFormat, 'format'> = {}
  for await (const content of readTextChunks(path, limits.maximumBytes, settings.csv?.encoding)) {
    const { chunk, total, compression, encoding = 'UTF-8' } = content
    if (!reader) {
      attempt.onStart?.(chunk)
      wrapping = { encoding, ...(compression && { compression }) }
      reader = createTextReader(chunk, settings, limits, attempt)
    }
    reader.read(attempt.hasReturnsAsSpaces ? withReturnsAsSpaces(chunk) : chunk, total)
  }
  const rows = await (reader ?? new CsvReader(settings, limits.maximumRows)).end()
  return {
    ...rows,
    detected: [{ format: 'JSON lines', ...wrapping, ...rows.detected?.[0] }],
    ...(attempt.hasReturnsAsSpaces && toNotesField([RETURNS_AS_SPACES, ...(rows.notes ?? [])])),
  }
}

function countBroken({ skipped }: Rows): number {
  return skipped?.brokenLine ?? 0
}

/** Log rotation can cut off the start of the first line. The rest of that line then looks like CSV. */
function hasObjectInSecondLine(text: string): boolean {
  const [first = '', second = ''] = text.split('\n', 2)
  const isCut = first.trimStart().startsWith('[') || !looksLikeJson(Buffer.from(first, 'latin1'))
  return isCut && /^\{\s*".*\}$/.test(second.trim())
}

/** `paste` leaves a CR before the comma when it joins CRLF files. In such files only LF ends a line. */
function hasReturnsInLines(text: string): boolean {
  return text.includes('\n') && /\r[^\n]/.test(text)
}

/** A NUL byte usually marks a truncated line, but a column name may also contain one. */
function hasZeroInFirstLine(text: string): boolean {
  return text.trimStart().split('\n', 1).join().includes('\0')
}

function withReturnsAsSpaces(chunk: Buffer): Buffer {
  return Buffer.from(chunk.toString('latin1').replaceAll('\r', ' '), 'latin1')
}

function createTextReader(
  start: Buffer,
  settings: TableSettings,
  limits: Limits,
  attempt: Attempt,
): TextReader {
  if (detectBinaryFormat(start)) throw new UnreadableError(COMPRESSED_BINARY)
  if (!attempt.isJson && !settings.csv && looksLikeJsonArray(start))
    return new JsonArrayReader(settings, limits)
  if (attempt.isJson || (!settings.csv && looksLikeJson(start))) return new JsonLinesReader(settings, limits)
  return new CsvReader(settings, limits.maximumRows, attempt)
}
