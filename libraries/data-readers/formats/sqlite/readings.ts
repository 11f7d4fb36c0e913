// Reads a sensor's readings from the collector's database. The file may not exist before the first reading.
import { getFileSize } from '#util/files/records.ts'

import type { Rows } from '../../table/table.ts'
import type { Limits, TableSettings } from '../../table/settings.ts'
import { UnreadableError } from '../../table/errors.ts'
import { readSqlite } from './sqlite.ts'

export class NoReadingsError extends UnreadableError {
  constructor() {
    super('this node has no readings of the sensor yet')
  }
}

export async function readReadings(path: string, settings: TableSettings, limits: Limits): Promise<Rows> {
  if (!(await getFileSize(path))) throw new NoReadingsError()
  const rows = await readSqlite(path, settings, limits)
  if (rows.rows === 0) throw new NoReadingsError()
  return rows
}
