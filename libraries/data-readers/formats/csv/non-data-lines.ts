// Recognizes comments, repeated headers and unit lines. Applies only to lines that failed to parse as a row.
import { type Note, noteAtLine } from '#data-readers/table/notes.ts'
import type { SkipReason } from '#federation/wire/reports/skipped.ts'

import { isBlank, isNumber } from '../../table/parse-cell.ts'
import type { ColumnRole } from '../../table/columns.ts'
import type { Layout } from './layout.ts'
import type { Line } from './line-joiner.ts'

/** Includes the annotations that InfluxDB writes above each table. */
const COMMENT_LINE = /^\s*(?:#+\s|\/\/|%\s|#(?:group|datatype|default),)/
/** A decorative line, such as three backticks or a row of dashes. */
const DECORATION = /^[^\p{L}\p{N}]+$/u

/** The prefix of a truncated number. */
const NUMBER_PREFIX = /^[+-]?[\d.,]*(?:[eE][+-]?)?$/
const SIGN_OR_POINT = /^(?:[+-]|[+-]?\.)$/
const DECIMALS = /^[.,]\d/

const MAX_NOTE_CELLS = 2

export interface SplitLine extends Line {
  readonly cells: readonly string[]
  /** The used columns whose cells are present but invalid. */
  readonly wrong: readonly ColumnRole[]
}

export function isComment(text: string): boolean {
  return COMMENT_LINE.test(text)
}

/** Returns the skip reason for a harmless line, which does not count toward the bad-row limit. */
export function getHarmlessReason(
  line: SplitLine,
  columns: number,
  header: readonly string[],
): SkipReason | undefined {
  const { text, cells, isUnterminated } = line
  if (isUnterminated && isTruncated(line, columns)) return 'brokenLine'
  if (isHeader(cells, header)) return 'repeatedHeader'
  if (isComment(text)) return 'comment'
  if (cells.length >= columns) return undefined
  if (SIGN_OR_POINT.test(text)) return 'brokenLine'
  const isDecoration = cells.length === 1 && DECORATION.test(text)
  return isDecoration || text.trimStart().startsWith('#') ? 'comment' : undefined
}

/** Concatenated files repeat the header in each part. */
function isHeader(cells: readonly string[], header: readonly string[]): boolean {
  return (
    cells.length <= header.length &&
    header.every((name, column) => name.trim() === (cells[column] ?? '').trim())
  )
}

/** A full-width line with no numbers and an invalid label may be a line of units. With rules, a label may be empty. */
export function mayBeUnits({ cells, wrong }: SplitLine, { columns, labels }: Layout): boolean {
  const isInvalid = wrong.some(({ isLabel }) => isLabel ?? labels[0]?.rules)
  return cells.length === columns.length && !cells.some(isNumber) && isInvalid
}

/** Whether the cells are a remark, such as the source below a table: a phrase, and little or nothing beside it. */
export function looksLikeNote(cells: readonly string[], columns: number): boolean {
  const filled = cells.filter((cell) => !isBlank(cell))
  const [first = ''] = filled
  const isPhrase = /\p{L}/u.test(first) && /[\s:*]/.test(first.trim())
  return isPhrase && filled.length <= Math.min(MAX_NOTE_CELLS, columns / 2) && !filled.some(isNumber)
}

/** NUL bytes may have overwritten the first digits of a number. */
export function beginsInNumber({ cells }: SplitLine, { used: [first] }: Layout): boolean {
  return first?.column === 0 && DECIMALS.test(cells[0] ?? '')
}

/** Returns notes for a possibly incomplete line that is still read as a row. */
export function noteIncompleteRow(
  { cells, line, isUnterminated, afterZeros }: SplitLine,
  { used }: Layout,
): Note[] {
  if (afterZeros && used[0]?.column === 0)
    return [noteAtLine(line, 'follows zero bytes, so its first value may be incomplete')]
  if (isUnterminated && used.some(({ column }) => column === cells.length - 1))
    return [noteAtLine(line, 'has no trailing newline, so its last value may be incomplete')]
  return []
}

/** InfluxDB's #group annotation consists of booleans, which would parse as numbers. */
export function isGroupAnnotation(text: string): boolean {
  return /^#group(?:,(?:true|false))+$/.test(text)
}

export function isEmptyRow(cells: readonly string[]): boolean {
  return cells.every(isBlank)
}

/** Whether the line is a truncated row. Only the last cell may be invalid; it must begin like a valid value. */
function isTruncated({ cells, wrong }: SplitLine, columns: number): boolean {
  const last = cells.length - 1
  const text = (cells[last] ?? '').trim()
  const isPrefix = ({ classes, key }: ColumnRole) =>
    key !== undefined ||
    (classes ? [...classes.keys()].some((name) => name.startsWith(text)) : NUMBER_PREFIX.test(text))
  return last < columns && wrong.every((role) => role.column === last && isPrefix(role))
}
