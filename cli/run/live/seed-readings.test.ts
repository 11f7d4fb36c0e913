import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { STATE_TABLE } from '#data-readers/formats/sqlite/readings-version.ts'
import { copyLinkedReadings } from './seed-readings.ts'

let root: string
let source: string
beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'tributary-seed-')))
  source = join(root, 'roads.sqlite')
  mkdirSync(join(root, 'disk'))
  symlinkSync(source, join(root, 'disk/roads.sqlite'))
})
afterEach(() => rmSync(root, { recursive: true }))

const copy = () => copyLinkedReadings(join(root, 'disk'), [{ name: 'roads', retentionSeconds: 60 }], 100_000)
const query = (database: DatabaseSync, sql: string) =>
  database.prepare(sql).all().flatMap(Object.values) as unknown[]

it("copies the rows in the write-ahead log, but no expired row and not the node's session", async () => {
  using original = new DatabaseSync(source)
  original.exec(`PRAGMA journal_mode = WAL; CREATE TABLE ${STATE_TABLE} (key TEXT);
    CREATE TABLE readings (time INTEGER); INSERT INTO readings VALUES (1), (50000)`)
  expect(await copy()).toEqual([`note: ${source}: rows older than retentionSeconds are not used: 1`])
  using copied = new DatabaseSync(join(root, 'disk/roads.sqlite'))
  expect(query(copied, 'SELECT name FROM sqlite_schema')).toEqual(['readings'])
  expect(query(copied, 'SELECT time FROM readings')).toEqual([50_000])
  expect(query(original, 'SELECT time FROM readings')).toEqual([1, 50_000])
})

it('names a file that is no database', async () => {
  writeFileSync(source, 'time,device\n1,a\n')
  await expect(copy()).rejects.toThrow(
    `${source}: cannot be used as the first readings: file is not a database`,
  )
})
