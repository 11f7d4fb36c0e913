// Merges the skip counts, notes and detected formats of one reading step into a table's report.
import { type Skipped, sumSkipped } from '#federation/wire/reports/skipped.ts'

import type { DetectedFormat } from './detected-format.ts'
import { type Note, toNotesField } from './notes.ts'

export interface ReadReport {
  readonly skipped?: Skipped | undefined
  readonly notes?: readonly Note[] | undefined
  readonly detected?: readonly DetectedFormat[] | undefined
}

export function noteCutLists<T extends ReadReport & { readonly cutLists?: number }>(table: T): T {
  const { cutLists } = table
  if (!cutLists) return table
  const lists = cutLists === 1 ? '1 list is' : `${cutLists} lists are`
  return withReport(table, { notes: [`${lists} longer than padding.size and cut at the end`] })
}

export function withReport<T extends ReadReport>(
  table: T,
  { skipped, notes = [], detected = [] }: ReadReport,
): T {
  const sum = sumSkipped([table.skipped, skipped])
  return {
    ...table,
    ...(Object.keys(sum).length > 0 && { skipped: sum }),
    ...(notes.length > 0 && toNotesField([...notes, ...(table.notes ?? [])])),
    ...(detected.length > 0 && { detected: [...(table.detected ?? []), ...detected] }),
  }
}
