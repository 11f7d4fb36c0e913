// init checks that the nodes can read their data with the manifests that it writes.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { type Contents, createFolder } from '#data-readers/folders/testing/folder.ts'
import { toSheet, workbook } from '#data-readers/formats/testing/workbook.ts'
import { init } from '../init.ts'

const ROWS = Array.from({ length: 90 }, (_, row) => ({
  time: new Date(row * 60_000).toISOString(),
  a: (row * 7) % 31,
  y: row % 4 < 2 ? 'on' : 'off',
}))
const toCsv = (header: string, toLine: (row: (typeof ROWS)[number]) => string): string =>
  `${header}\n${ROWS.map(toLine).join('\n')}\n`
const BOOK = workbook({
  Cover: toSheet([['Report']]),
  Data: toSheet([['a', 'y'], ...ROWS.map(({ a, y }) => [a, y])]),
})

it.each<[string, Contents, object, object?]>([
  [
    'a unit',
    { 'LOG.CSV': toCsv('x,a,x,y', ({ a, y }) => `1,${a} °C,2,${y}`) },
    { columns: [{ name: 'a', unit: '°C' }] },
  ],
  ['a sheet', { 'a.xlsx': BOOK }, { sheet: 'Data' }, { sheet: 'Data' }],
  [
    'the tables beside a workbook',
    { 'a.csv': toCsv('a,y', ({ a, y }) => `${a},${y}`), 'codes.xlsx': BOOK },
    { files: '**/*.csv' },
  ],
  [
    'a log of changes',
    {
      'a.csv': toCsv(
        'entity_id,state,last_changed',
        ({ time, a, y }) => `a,${a || 'unavailable'},${time}\n${a % 3 ? '' : `y,${y},${time}`}`,
      ),
    },
    { longForm: { tagColumn: 'entity_id' }, stepSeconds: 60, time: { column: 'last_changed' } },
  ],
])('describes %s', async (_, contents, expected, flags = {}) => {
  const folder = join(createFolder(), 'new')
  await init(folder, { data: [createFolder(contents), createFolder(contents)], label: 'y', ...flags })
  expect(parse(readFileSync(join(folder, 'manifests/device-profile.yaml'), 'utf8'))).toMatchObject({
    spec: { datasets: [expected] },
  })
})
