import { existsSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'

import { afterEach, beforeEach, expect, it } from 'vitest'

import type { Row } from '../row.ts'
import type { DatabaseSettings } from './database.ts'
import { Writer } from './writer.ts'

const NOON = Date.UTC(2026, 11, 22, 12)
const DAY = 86_400_000

let folder: string
let file: string
let writers: Writer[]
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'readings-'))
  file = join(folder, 'segments.sqlite')
  writers = []
})
afterEach(() => {
  for (const writer of writers) writer.close()
  rmSync(folder, { recursive: true })
})

function createWriter(settings: Partial<DatabaseSettings> = {}): Writer {
  const common = { file, columns: ['speed'], isStepped: false, retentionMs: DAY, maximumBytes: 2 ** 30 }
  const writer = new Writer({ ...common, ...settings })
  writers.push(writer)
  return writer
}

const row = (timeMs: number, ...values: (number | null)[]): Row => ({
  sensor: 'segments',
  device: 'a',
  timeMs,
  values,
})

/** Reads the database the way training does, while the writer still has it open. */
function readStored(query = 'SELECT * FROM readings'): Record<string, unknown>[] {
  using database = new DatabaseSync(file, { readOnly: true })
  return database
    .prepare(query)
    .all()
    .map((one) => ({ ...one }))
}

const times = () => readStored().map(({ time }) => ((time as number) - NOON) / 1000)

it('makes rows readable as soon as write returns', () => {
  expect(createWriter().write([row(NOON, 0.1), row(NOON + 1, null)], NOON)).toEqual({
    taken: 2,
    stored: 2,
    late: 0,
    isReplaced: false,
  })
  expect(readStored()).toEqual([
    { time: NOON, device: 'a', speed: 0.1 },
    { time: NOON + 1, device: 'a', speed: null },
  ])
})

it.each([0, 1])('treats user_version %i as format 1 and leaves it unchanged', (version) => {
  using database = new DatabaseSync(file)
  database.exec(`PRAGMA user_version = ${version}`)
  expect(createWriter().write([row(NOON, 1)], NOON)).toEqual({
    taken: 1,
    stored: 1,
    late: 0,
    isReplaced: false,
  })
  expect(readStored('PRAGMA user_version')).toEqual([{ user_version: version }])
})

it('does not modify or replace a database that a newer release created', () => {
  using database = new DatabaseSync(file)
  database.exec('PRAGMA user_version = 2')
  const { failure, ...counts } = createWriter().write([row(NOON, 1)], NOON)
  expect(counts).toEqual({ taken: 0, stored: 0, late: 0, isReplaced: false })
  expect(failure?.message).toMatch(/format version 2 .* newer release/)
  expect(readStored('SELECT name FROM sqlite_schema')).toEqual([])
})

it('adds a column for a new property, and keeps the column of a removed property', () => {
  createWriter({ columns: ['speed', 'Wind "N'.replace('"', '')] }).write([row(NOON, 1, 2)], NOON)
  createWriter({ columns: ['SPEED', 'rain'] }).write([row(NOON, 3, 4)], NOON)
  expect(readStored()).toEqual([
    { time: NOON, device: 'a', speed: 1, 'Wind N': 2, rain: null },
    { time: NOON, device: 'a', speed: 3, 'Wind N': null, rain: 4 },
  ])
})

it('stores one row per device and step, even after a restart', () => {
  const steps = { isStepped: true }
  createWriter(steps).write([row(NOON, 1)], NOON)
  expect(createWriter(steps).write([row(NOON, 2), row(NOON + 60_000, 3)], NOON)).toMatchObject({
    taken: 2,
    stored: 1,
  })
  expect(readStored('SELECT speed FROM readings')).toEqual([{ speed: 1 }, { speed: 3 }])
})

it('replaces a stored row only with a revision of that same row', () => {
  const writer = createWriter({ isStepped: true })
  writer.write([row(NOON, 1)], NOON)
  expect(writer.write([{ ...row(NOON, 3), replaces: [1] }], NOON)).toMatchObject({ stored: 0, late: 0 })
  const partial = [
    { ...row(NOON, 7), readings: 4 },
    { ...row(NOON, 8), readings: 1, replaces: [7] },
  ]
  expect(writer.write(partial, NOON)).toMatchObject({ stored: 0, late: 5 })
  expect(readStored('SELECT speed FROM readings')).toEqual([{ speed: 3 }])
})

it('deletes rows older than the retention period', () => {
  const writer = createWriter()
  writer.write([row(NOON, 1), row(NOON + 1000, 1), row(NOON + 2000, 1)], NOON)
  writer.write([], NOON + DAY + 1000)
  expect(times()).toEqual([1, 2])
  writer.write([], NOON + 2 * DAY)
  expect(times()).toEqual([])
})

/** Each row takes more than 100 bytes. */
function largeRows(count: number, fromSecond = 0): Row[] {
  const device = 'a'.repeat(100)
  return Array.from({ length: count }, (_, index) => ({
    ...row(NOON + 1000 * (fromSecond + index), 1),
    device,
  }))
}

it('deletes the oldest rows to keep the file within the size limit', () => {
  const maximumBytes = 2 ** 20
  const writer = createWriter({ maximumBytes })
  for (const second of [0, 6000, 12_000]) {
    expect(writer.write(largeRows(6000, second), NOON)).toEqual({
      taken: 6000,
      stored: 6000,
      late: 0,
      isReplaced: false,
    })
  }
  const kept = times()
  expect(kept).toEqual(Array.from(kept, (_, index) => 18_000 - kept.length + index))
  expect(kept.length).toBeGreaterThan(6000)
  expect(statSync(file).size).toBeLessThanOrEqual(maximumBytes)
})

it('shrinks the file when the size limit is lowered', () => {
  const larger = createWriter()
  larger.write(largeRows(20_000), NOON)
  larger.close()
  expect(statSync(file).size).toBeGreaterThan(2 ** 21)
  const smaller = createWriter({ maximumBytes: 2 ** 20 })
  for (const second of [30_000, 30_001, 30_002]) smaller.write(largeRows(1, second), NOON)
  smaller.close()
  expect(statSync(file).size).toBeLessThanOrEqual(2 ** 20)
})

it('quarantines a corrupt database and writes the rows to a new one', () => {
  writeFileSync(file, 'no database '.repeat(1000))
  const writer = createWriter()
  expect(writer.write([row(NOON, 1)], NOON)).toEqual({ taken: 1, stored: 1, late: 0, isReplaced: true })
  expect(writer.write([row(NOON, 2)], NOON)).toEqual({ taken: 1, stored: 1, late: 0, isReplaced: false })
  expect(readStored('SELECT speed FROM readings')).toEqual([{ speed: 1 }, { speed: 2 }])
  expect(existsSync(`${file}.broken`)).toBe(true)
})

it('returns the reason when rows cannot be written', () => {
  const writer = createWriter({ file: join(folder, 'none', 'segments.sqlite') })
  expect(writer.write([row(NOON, 1)], NOON)).toEqual({
    taken: 0,
    stored: 0,
    late: 0,
    isReplaced: false,
    failure: { isFull: false, message: 'unable to open database file' },
  })
})
