import type { Skipped } from '#federation/wire/reports/skipped.ts'

import type { Arrays } from './arrays.ts'
import type { BadRows } from './bad-rows.ts'
import type { Note } from './notes.ts'
import type { RowKeys } from './row-keys.ts'
import type { DetectedFormat } from './detected-format.ts'
import type { Parts } from './matrix.ts'
import type { Limits, TableSettings } from './settings.ts'

/** The result of every format's reader: float32 matrices, row keys and a report of what was skipped. */
export interface Rows extends Parts, RowKeys {
  readonly rows: number
  /** One per row. Set by `takeWeights`, not by the readers. */
  readonly weights?: Float32Array
  /** Set if values are held: for each value of `features` and `labels`, the row in which it was read. */
  readonly origins?: { readonly features: Uint32Array; readonly labels: Uint32Array }
  /** Set if readings were combined into these rows: the valid readings of the column that has the most. */
  readonly readings?: number
  /** One name per value, so arrays are expanded. */
  readonly featureColumns: readonly string[]
  /** Absent unless a manifest names a whole array. */
  readonly arrays?: Arrays
  readonly skipped?: Skipped
  /** Only with `keepsBadRows`, and only valid for a single file. */
  readonly badRows?: BadRows
  /** If a caller numbers the rows here, the numbers show which of them `dropRows` has left. */
  readonly numbers?: Uint32Array
  /** Number of lists that were cut to the size of their padding. */
  readonly cutLists?: number
  /** Locations and reasons of the first skipped rows. Contains file names, so it must stay on the node. */
  readonly skippedAt?: readonly string[]
  /** See notes.ts. */
  readonly notes?: readonly Note[]
  /** One entry per file. */
  readonly detected?: readonly DetectedFormat[]
  /** Pass this as the `lastRow` setting to read the same rows again, ignoring any appended since. */
  readonly lastRow?: number
}

export type ReadFile = (path: string, settings: TableSettings, limits: Limits) => Promise<Rows>
