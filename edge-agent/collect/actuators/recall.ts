// What a collector still knows after a restart: the newest rows that a sensor had before.
import { existsSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'

import { NewerReadingsError, checkReadingsFormat } from '../../train/formats/readings-format.ts'
import type { Sensor } from '../configuration.ts'
import type { Row } from '../row.ts'

export interface Reach {
  /** Of a device at most. */
  readonly rows: number
  /** Among the last so many of all devices; what is older gives one row to each device that has none yet. */
  readonly among: number
  /** How long before the newest row every device is found. */
  readonly beforeMs: number
}

const MOST_ROWS = 1_000_000

/**
 * The oldest first. None when there is no database yet, or it is broken or of a newer release: the writer reports both.
 * @param file of the sensor
 */
export function newestRows(file: string, { name, properties }: Sensor, reach: Reach): Row[] {
  if (!existsSync(file)) return []
  const found: Row[] = []
  const counts = new Map<string, number>()
  try {
    using database = new DatabaseSync(file)
    checkReadingsFormat(database)
    const newest = database.prepare('SELECT * FROM readings ORDER BY rowid DESC LIMIT ?').iterate(MOST_ROWS)
    let [looked, newestMs] = [0, -Infinity]
    for (const row of newest) {
      const [timeMs, device] = [Number(row['time']), String(row['device'])]
      newestMs = Math.max(newestMs, timeMs)
      looked += 1
      if (looked > reach.among && timeMs < newestMs - reach.beforeMs) break
      const count = counts.get(device) ?? 0
      if (count >= (looked > reach.among ? 1 : reach.rows)) continue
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
