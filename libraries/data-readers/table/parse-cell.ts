// Splits a delimited line into cells and parses a cell as a number.
import { AMBIGUOUS, CERTAIN, type DecimalMark } from './decimal-marks.ts'

/** With a space delimiter, consecutive spaces count as one. */
export type Delimiter = ',' | ';' | '\t' | '|' | ' '

const QUOTED = / *"((?:[^"]|"")*)" */y

/**
 * Splits a line; undefined if an opening quote does not enclose a whole cell. Quoted cells use "" as the escape and may
 * be padded with spaces. A quote inside an unquoted cell is literal: 5" pipe.
 */
export function splitCells(line: string, delimiter: Delimiter = ','): string[] | undefined {
  if (delimiter === ' ') return splitAtSpaces(line)
  if (!line.includes('"')) return line.split(delimiter)
  const cells: string[] = []
  let at = 0
  do {
    QUOTED.lastIndex = at
    const quoted = QUOTED.exec(line)?.[1]
    const end: number = quoted === undefined ? findDelimiter(delimiter, line, at) : QUOTED.lastIndex
    const cell = quoted?.replaceAll('""', '"') ?? line.slice(at, end)
    const isWhole = end === line.length || line[end] === delimiter
    if (!isWhole || (quoted === undefined && cell.trimStart().startsWith('"'))) return undefined
    cells.push(cell)
    at = end + 1
  } while (at <= line.length)
  return cells
}

const SPACED = /(?<!")"(?:[^"]|"")*"(?= |$)|(?<![^" ])[^" ]+(?= |$)/g

function splitAtSpaces(line: string): string[] | undefined {
  if (line.replaceAll(SPACED, '').trim() !== '') return undefined
  return (line.match(SPACED) ?? []).map((cell) =>
    cell.startsWith('"') ? cell.slice(1, -1).replaceAll('""', '"') : cell,
  )
}

function findDelimiter(delimiter: string, line: string, from: number): number {
  const at = line.indexOf(delimiter, from)
  return at < 0 ? line.length : at
}

export interface ParsedCell {
  readonly value: number
  /** The decimal mark. A thousands separator can also reveal it: 1.234.567 implies a decimal comma. */
  readonly mark?: DecimalMark
  readonly use: number
}

const NUMBER = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/
/** Ambiguous: the point may be a decimal mark or a thousands separator. */
const THREE_DIGITS = /^[+-]?[1-9]\d{0,2}\.\d{3}$/
const THOUSANDS = /^[+-]?[1-9]\d{0,2}(?:,\d{3})+(?:\.\d*)?$/

/** Digits grouped by spaces or apostrophes: 1 234 567,5 or 1'234.5. */
const GROUPS = /^[+-]?[1-9]\d{0,2}(?:[ \u00A0\u2009\u202F'\u2019]\d{3})+(?:[.,]\d*)?$/

const BOOLEANS: ReadonlyMap<string, ParsedCell> = new Map([
  ['false', { value: 0, use: 0 }],
  ['true', { value: 1, use: 0 }],
])

/** Returns undefined unless the cell is finite in float32. `mark` is the file's decimal mark, if known. */
export function parseNumber(cell: string, mark?: DecimalMark): ParsedCell | undefined {
  const text = cell.trim()
  return parseAscii(text, mark) ?? parseAscii(normalizeNumber(text), mark) ?? BOOLEANS.get(text.toLowerCase())
}

function parseAscii(text: string, mark?: DecimalMark): ParsedCell | undefined {
  if (mark !== undefined) {
    const usual = mark === '.' ? text : swapMarks(text)
    return parseDecimal(usual, mark) ?? parseThousands(usual, mark)
  }
  if (!text.includes(',')) return parseDecimal(text, '.') ?? parseThousands(swapMarks(text), ',')
  return (
    parseDecimal(swapMarks(text), ',') ?? parseThousands(text, '.') ?? parseThousands(swapMarks(text), ',')
  )
}

/** Converts a number to plain ASCII. Handles Unicode minus, accounting negatives, wide digits and grouping. */
function normalizeNumber(text: string): string {
  const narrow = text
    .replace(/^\u2212/, '-')
    .replace(/^\(([\d.,]+)\)$|^([\d.,]+)-$/, '-$1$2')
    .replaceAll(/[\uFF01-\uFF5E]/g, (wide) => String.fromCharCode(wide.charCodeAt(0) - 0xfee0))
  return GROUPS.test(narrow) ? narrow.replaceAll(/[^\d.,+-]/g, '') : narrow
}

export function isBlank(cell: string | undefined): boolean {
  return cell === undefined || cell.trim() === ''
}

export function isNumber(cell: string): boolean {
  return parseNumber(cell) !== undefined
}

function parseDecimal(text: string, mark: DecimalMark): ParsedCell | undefined {
  if (!NUMBER.test(text)) return undefined
  if (!text.includes('.')) return parseFinite(text, { use: 0 })
  return parseFinite(text, { mark, use: THREE_DIGITS.test(text) ? AMBIGUOUS : CERTAIN })
}

/** @param text a number that uses commas as thousands separators */
function parseThousands(text: string, mark: DecimalMark): ParsedCell | undefined {
  return THOUSANDS.test(text) ? parseFinite(text.replaceAll(',', ''), { mark, use: CERTAIN }) : undefined
}

function parseFinite(text: string, use: Omit<ParsedCell, 'value'>): ParsedCell | undefined {
  const value = Math.fround(Number(text))
  return Number.isFinite(value) ? { value, ...use } : undefined
}

function swapMarks(text: string): string {
  return text.replaceAll(/[.,]/g, (mark) => (mark === '.' ? ',' : '.'))
}
