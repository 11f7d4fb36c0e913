import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { FORMATS } from '#data-readers/formats/testing/files.ts'
import { selectSamples } from '#data-readers/windows/select.ts'
import { readByDevice } from './split-by-column.ts'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-column-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

const file = (name: string, content: string | Buffer): string => {
  writeFileSync(join(folder, name), content)
  return join(folder, name)
}

async function featuresByDevice(path: string): Promise<Record<string, number[]>> {
  const { table, rows } = await readByDevice(path, { hostPath: path, labelColumns: ['label'] }, 'writer')
  return Object.fromEntries([...rows].map(([name, own]) => [name, [...selectSamples(table, own).features]]))
}

const WANT = { 'f-01': [1, 4], 'f-02': [3] }

it.each([
  ['gzip', gzipSync('a,"writer",label\n1,F_01,0\n\n3,"F_02",1\n4,F_01,1\n')],
  ['semicolons and a title', 'Export\na;label;writer\n1;0;F_01\n3;1;F_02\n4;1;F_01\n'],
  ['a malformed line and a totals row', 'writer,a,label\nF_01,1,0\nF_03,2\nF_02,3,1\nF_01,4,1\nTotal,8,2\n'],
  ['a row without a device', 'writer,a,label\nF_01,1,0\n,2,0\nF_02,3,1\nF_01,4,1\n'],
])('assigns rows to devices by column value in a file with %s', async (_name, content) => {
  expect(await featuresByDevice(file('rows.csv', content))).toEqual(WANT)
})

it.each(Object.entries(FORMATS))(
  'keeps rows aligned with their devices when a row is skipped (%s)',
  async (_name, write) => {
    const path = join(folder, 'rows')
    write(path, { a: [1, 2, 3, 4], writer: ['F_01', 'F_03', 'F_02', 'F_01'], label: [0, null, 1, 1] })
    expect(await featuresByDevice(path)).toEqual(WANT)
  },
)

it.each([
  [
    'writer,a,label\nF_1,1,0\nF-1,2,0\n',
    /column "writer": "F-1" and "F_1" both map to f-1; values become lowercase node names/,
  ],
  ['writer,a,label\n_,1,0\n', /column "writer": "_" is not a valid device name/],
  ['a,label\n1,2\n', /rows.csv: column "writer" is not in the header/],
])('rejects %j', async (text, message) => {
  await expect(featuresByDevice(file('rows.csv', text))).rejects.toThrow(message)
})

it('names a missing file in the error', async () => {
  await expect(featuresByDevice(join(folder, 'none.csv'))).rejects.toThrow(/none.csv: no such file/)
})
