// The data set's `where`. A filter is a key column whose other values are invalid, so every format skips such rows.
import { normalizeCell } from './classes.ts'
import { MismatchError } from './errors.ts'
import { KeyColumn } from './key-column.ts'
import type { Skipped } from '#federation/wire/reports/skipped.ts'

export type Where = Readonly<Record<string, readonly (string | number)[]>>

export class RowFilter extends KeyColumn {
  constructor(name: string, values: Where[string]) {
    const isKept = createMatcher(values)
    super(
      name,
      (text) => (isKept(text) ? 1 : undefined),
      () => ({ what: "is not listed in the data set's where", remedies: [] }),
    )
  }
}

export function createMatcher(values: Where[string]): (text: string) => boolean {
  const listed = new Set(values.map((value) => normalizeCell(String(value))))
  return (text) => listed.has(normalizeCell(text))
}

/** Whether a cell in this role decides if its row is used at all. Nothing else in a skipped row is an error. */
export const isFilter = ({ key }: { readonly key?: KeyColumn | undefined }): boolean =>
  key instanceof RowFilter

export function checkFiltered(kept: number, { filtered = 0 }: Skipped = {}, minimum?: number): void {
  if (minimum !== undefined && (kept < minimum || (filtered > 0 && filtered < minimum)))
    throw minimumError(minimum)
  if (kept === 0 && filtered > 0)
    throw new MismatchError("no row has the values that the data set's where lists; check their spelling")
}

/** It also replaces the reader's errors, which would otherwise tell the center about the few rows that it has chosen. */
export function minimumError(minimum: number): MismatchError {
  return new MismatchError(
    `the site's policy requires that the data set's where keeps at least ${minimum} readable rows (require.minCount), or people if the policy names them, and leaves out none or at least as many; the site's owner can find the cause with tributary data inspect`,
  )
}
