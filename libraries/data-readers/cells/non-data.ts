// Finds repeated headers, separators, lines of units and notes. The readers find them only if they know which columns hold numbers.
import { MAX_UNIT_LINES } from '../formats/csv/bad-lines.ts'
import { looksLikeNote } from '../formats/csv/non-data-lines.ts'
import { isMissing } from '../table/missing.ts'
import { isNumber } from '../table/parse-cell.ts'
import { countSkipped, type Skipped, type SkipReason } from '#federation/wire/reports/skipped.ts'
import { type Cells, countValue } from './table.ts'

/** Removes these lines from the columns, and counts them. `isWhole` says that the cells reach to the end of the file. */
export function dropNonData(columns: ReadonlyMap<string, Cells>, isWhole: boolean): Skipped {
  const all = [...columns.values()]
  const names = [...columns.keys()]
  const reasons = (all[0]?.first ?? []).map((_, row) => findReason(all, names, row))
  if (isWhole) markNotes(all, reasons)
  const hasHeaders = [...columns].every(([name, { counts }]) => counts.has(name))
  for (const [name, { first, counts }] of columns) {
    let kept = 0
    for (const [row, text] of first.entries()) {
      if (reasons[row]) countValue(counts, text, -1)
      else first[kept++] = text
    }
    first.length = kept
    for (const [text, count] of counts) if (count <= 0 || (hasHeaders && text === name)) counts.delete(text)
  }
  const skipped: Skipped = {}
  for (const reason of reasons) if (reason) countSkipped(skipped, reason)
  return skipped
}

/** A phrase with few other cells is a note only below the last row. */
function markNotes(all: readonly Cells[], reasons: (SkipReason | undefined)[]): void {
  const isNote = (row: number): boolean =>
    looksLikeNote(
      all.map(({ first }) => first[row] ?? ''),
      all.length,
    )
  for (let row = reasons.length - 1; row > 0 && (reasons[row] ?? isNote(row)); row--)
    reasons[row] ??= 'comment'
}

function findReason(all: readonly Cells[], names: readonly string[], row: number): SkipReason | undefined {
  if (all.every(({ first }, at) => first[row] === names[at])) return 'repeatedHeader'
  if (all.every(({ first }) => /^[-=_*]*$/.test(first[row] ?? ''))) return 'comment'
  const isUnits =
    row < MAX_UNIT_LINES &&
    !all.some((cells) => looksLikeData(cells, row)) &&
    all.some(({ first }) => isNumber(first[MAX_UNIT_LINES] ?? '') && !isMissing(first[row] ?? ''))
  return isUnits ? 'units' : undefined
}

/** A unit is neither a number nor a value that the column has often. */
function looksLikeData({ first, counts }: Cells, row: number): boolean {
  const text = first[row] ?? ''
  return isNumber(text) || (!isMissing(text) && (counts.get(text) ?? 0) > MAX_UNIT_LINES)
}
