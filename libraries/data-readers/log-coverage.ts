// Decides for which period a log of labels lacks no row. A log that lists only failures cannot show that itself.
import { stat } from 'node:fs/promises'

import type { LabelTable } from './configuration.ts'
import { listFiles } from './files/list-files.ts'
import { type DelayedLabelSettings, findLatest } from './windows/delayed-labels.ts'

type Coverage = NonNullable<DelayedLabelSettings['coverage']>

/** `times` are those of the log's rows. */
export async function findCoverage(table: LabelTable, times: Float64Array): Promise<Coverage> {
  const { collected, log = {} } = table
  // A collector deletes old rows.
  if (collected) return { fromMs: -findLatest(times.map((time) => -time)), untilMs: findLatest(times) }
  const { completeFrom, completeUntil = 'LastRow', lagSeconds = 0 } = log
  const fromMs = completeFrom === undefined ? -Infinity : Date.parse(completeFrom)
  return { fromMs, untilMs: (await findEnd(completeUntil, table, times)) - lagSeconds * 1000 }
}

async function findEnd(
  completeUntil: string,
  { path, onlyFiles }: LabelTable,
  times: Float64Array,
): Promise<number> {
  if (completeUntil !== 'LastRow' && completeUntil !== 'FileTime') return Date.parse(completeUntil)
  let writtenMs = -Infinity
  for (const file of (await listFiles(path, onlyFiles))?.files ?? [{ path }])
    writtenMs = Math.max(writtenMs, (await stat(file.path)).mtimeMs)
  if (completeUntil === 'FileTime') return writtenMs
  // A planned or mistyped date proves nothing. If all rows are later, the file has lost its time, as in some archives.
  const past = times.filter((time) => time <= writtenMs)
  return findLatest(past.length > 0 ? past : times)
}
