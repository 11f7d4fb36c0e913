// Reads delayed labels from a file in the same directory as the samples.
import { dirname, join } from 'node:path'

import { NoReadingsError } from './formats/sqlite/readings.ts'
import { Classes } from './table/classes.ts'
import { readCell } from './table/columns.ts'
import { DeclaredMissing } from './table/missing.ts'
import { prefixNote } from './table/notes.ts'
import type { Rows } from './table/table.ts'
import type { TableSettings } from './table/settings.ts'
import { UnreadableError } from './table/errors.ts'
import { quote } from './table/diagnosis.ts'
import { DelayedLabels } from './windows/delayed-labels.ts'
import type { ReadReport } from './table/report.ts'

export interface LabelsFrom {
  /** File name, without a directory. */
  readonly file: string
  readonly withinSeconds: number
  /** The default label for samples that get none. It is spelled as it would appear in the file. */
  readonly otherwise?: string | undefined
}

interface DelayedLabelsResult {
  readonly labels: DelayedLabels
  readonly lastRow: number | undefined
  readonly report: ReadReport
}

const SECOND_MS = 1000
const NO_ROWS: Rows = {
  rows: 0,
  featureColumns: [],
  features: new Float32Array(),
  labels: new Float32Array(),
  lastRow: 0,
}

/** `path` is the samples file. `settings` apply to both files. */
export async function readDelayedLabels(
  { file, withinSeconds, otherwise }: LabelsFrom,
  path: string,
  settings: TableSettings,
  read: (path: string, settings: TableSettings) => Promise<Rows>,
): Promise<DelayedLabelsResult> {
  const { optionalColumns: _optional, featureCategories: _categories, where: _where, ...shared } = settings
  const rows = await read(join(dirname(path), file), { ...shared, featureColumns: [] }).catch(
    (error: unknown) => {
      // No label has been collected yet.
      if (error instanceof NoReadingsError) return NO_ROWS
      throw error
    },
  )
  const labels = new DelayedLabels(rows, {
    withinMs: withinSeconds * SECOND_MS,
    otherwise: otherwise === undefined ? undefined : parseLabel(otherwise, settings),
  })
  const notes = (rows.notes ?? []).map((note) => prefixNote('delayed labels', note))
  return { labels, lastRow: rows.lastRow, report: { skipped: rows.skipped, detected: rows.detected, notes } }
}

function parseLabel(text: string, { labelClasses, ignoredLabels }: TableSettings): number {
  const role = { column: 0, title: '', classes: labelClasses && new Classes(labelClasses, ignoredLabels) }
  const label = readCell(text, role, { decimal: '.', missing: new DeclaredMissing() })
  if (label) return label.value
  const expected = labelClasses ? `one of its ${labelClasses.length} classes` : 'a number'
  throw new UnreadableError(
    `outputs.later.otherwise of the EdgeModel is ${quote(text)}, expected ${expected}: create another EdgeModel`,
  )
}
