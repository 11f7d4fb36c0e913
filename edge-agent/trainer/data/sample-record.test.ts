import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterAll, expect, it } from 'vitest'

import { SampleRecords } from './sample-record.ts'

const folder = await mkdtemp(join(tmpdir(), 'sample-record-'))
const file = join(folder, 'samples.json')
afterAll(() => rm(folder, { recursive: true }))

it.each([
  { stored: '{"border":5}', want: { border: 5 } },
  { stored: '{"formatVersion":1,"border":5}', want: { border: 5 } },
  { stored: '{"border":', want: {} },
])('reads a record and rewrites it without formatVersion: $stored', async ({ stored, want }) => {
  await writeFile(file, stored)
  const records = new SampleRecords(file)
  const record = await records.load(undefined)
  expect(record).toStrictEqual(want)
  await records.save(undefined, { ...record, border: 6 })
  expect(await readFile(file, 'utf8')).toBe('{"border":6}')
})

it('rejects a record that a newer release wrote', async () => {
  await writeFile(file, '{"formatVersion":2,"borders":[5]}')
  await expect(new SampleRecords(file).load(undefined)).rejects.toThrow(/samples.json: format version 2 /)
})
