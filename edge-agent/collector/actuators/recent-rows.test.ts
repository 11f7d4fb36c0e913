import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'

import { afterEach, beforeEach, expect, it } from 'vitest'

import { SensorDatabase } from '../store/database.ts'
import { makeSensor } from '../testing/sensors.ts'
import { type ScanLimits, readRecentRows } from './recent-rows.ts'

const sensor = makeSensor({ properties: [{ name: 'speed' }, { name: 'later' }] })

let folder: string
let file: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'recall-'))
  file = join(folder, 'segments.sqlite')
})
afterEach(() => {
  rmSync(folder, { recursive: true })
})

/** Stores one row per character of `devices`. Returns the device and time of each restored row. */
function storeAndRestore(devices: string, limits: Partial<ScanLimits>): string[] {
  const settings = {
    file,
    columns: ['speed'],
    isStepped: false,
    retentionMs: Infinity,
    maximumBytes: 2 ** 24,
  }
  const database = new SensorDatabase(settings)
  const rows = Array.from(devices, (device, timeMs) => {
    return { sensor: sensor.name, device, timeMs, values: [timeMs] }
  })
  database.append(rows)
  database.close()
  const found = readRecentRows(file, sensor, { rows: 2, among: 100, beforeMs: 0, ...limits })
  expect(found.every(({ timeMs, values }) => values[0] === timeMs && values[1] === null)).toBe(true)
  return found.map(({ device, timeMs }) => `${device}${timeMs}`)
}

it('returns the latest rows of each device, oldest first', () => {
  expect(storeAndRestore('abaabb', {})).toEqual(['a2', 'a3', 'b4', 'b5'])
})

it('returns the last row of devices that have been silent for a while', () => {
  expect(storeAndRestore('ccdaaa', { among: 3, beforeMs: 4 })).toEqual(['c1', 'd2', 'a4', 'a5'])
  expect(storeAndRestore('', { among: 3, beforeMs: 3 })).toEqual(['d2', 'a4', 'a5'])
})

it('returns no rows if the database is missing or corrupt', () => {
  const limits = { rows: 2, among: 100, beforeMs: 0 }
  expect(readRecentRows(file, sensor, limits)).toEqual([])
  writeFileSync(file, 'no database at all '.repeat(100))
  expect(readRecentRows(file, sensor, limits)).toEqual([])
})

it('returns no rows from a database written by a newer release', () => {
  expect(storeAndRestore('a', {})).toEqual(['a0'])
  using database = new DatabaseSync(file)
  database.exec('PRAGMA user_version = 2')
  expect(readRecentRows(file, sensor, { rows: 2, among: 100, beforeMs: 0 })).toEqual([])
})
