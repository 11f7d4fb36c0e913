// Reads a sensor's most recent stored rows, to restore actuator state after a restart.
import { existsSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'

import { NewerReadingsError, checkReadingsFormat } from '#data-readers/formats/sqlite/readings-version.ts'
import type { Sensor } from '../configuration.ts'
import type { Row } from '../row.ts'

export interface ScanLimits {
  /** Maximum rows per device. */
  readonly rows: number
  /** How many of the newest rows to read in full. Among older rows, one is read for each device not yet seen. */
  readonly among: number
  /** The scan reaches at least this far back from the newest row, to find silent devices. */
  readonly beforeMs: number
}

const MAX_ROWS = 1_000_000

/** Returns rows oldest first. Returns none if the database is missing, corrupt or from a newer release. */
export function readRecentRows(
  file: string,
  { name, properties, frames }: Sensor,
  limits: ScanLimits,
): Row[] {
  if (!existsSync(file)) return []
  const found: Row[] = []
  const counts = new Map<string, number>()
  try {
    using database = new DatabaseSync(file)
    checkReadingsFormat(database)
    // Old frames are of no use. Their index is ordered by digest, so using it would sort all frames.
    const from = frames ? 'time, device FROM readings NOT INDEXED' : '* FROM readings'
    const newest = database.prepare(`SELECT ${from} ORDER BY rowid DESC LIMIT ?`).iterate(MAX_ROWS)
    let scanned = 0
    let newestMs = -Infinity
    for (const row of newest) {
      const timeMs = Number(row['time'])
      const device = String(row['device'])
      newestMs = Math.max(newestMs, timeMs)
      scanned += 1
      if (scanned > limits.among && timeMs < newestMs - limits.beforeMs) break
      const count = counts.get(device) ?? 0
      if (count >= (scanned > limits.among ? 1 : limits.rows)) continue
      counts.set(device, count + 1)
      const values = properties.map((property) => (row[property.name] ?? null) as number | null)
      found.push({ sensor: name, device, timeMs, values })
    }
  } catch (error) {
    const isFromSqlite = (error as { errcode?: number }).errcode !== undefined
    if (!isFromSqlite && !(error instanceof NewerReadingsError)) throw error
  }
  return found.reverse()
}
