import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'

import { expect, it, onTestFinished } from 'vitest'

import type { Limits, TableSettings } from '../../table/settings.ts'
import { readReadings } from './readings.ts'

it("rejects a readings database that a newer release wrote, and reports the database's format version", async () => {
  const folder = await mkdtemp(join(tmpdir(), 'readings-'))
  onTestFinished(async () => await rm(folder, { recursive: true }))
  const file = join(folder, 'sensor.sqlite')
  const database = new DatabaseSync(file)
  database.exec('CREATE TABLE readings (speed REAL); PRAGMA user_version = 2')
  database.close()
  const settings = { collected: true } as unknown as TableSettings
  await expect(readReadings(file, settings, {} as Limits)).rejects.toThrow(/format version 2/)
})
