// Merges the skip counts, notes and detected formats of one reading step into a table's report.
import { type Skipped, sumSkipped } from '#federation/wire/skipped.ts'

import type { Detected } from '../table/detected.ts'
import { notesOf } from '../table/notes.ts'

export interface Report {
  readonly skipped?: Skipped | undefined
  readonly notes?: readonly string[] | undefined
  readonly detected?: readonly Detected[] | undefined
}

export function withReport<T extends Report>(table: T, { skipped, notes = [], detected = [] }: Report): T {
  const sum = sumSkipped([table.skipped, skipped])
  return {
    ...table,
    ...(Object.keys(sum).length > 0 && { skipped: sum }),
    ...(notes.length > 0 && notesOf([...notes, ...(table.notes ?? [])])),
    ...(detected.length > 0 && { detected: [...(table.detected ?? []), ...detected] }),
  }
}
