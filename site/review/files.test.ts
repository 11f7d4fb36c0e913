import { mkdtemp, realpath, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { locateFiles } from './files.ts'

const dir = await realpath(await mkdtemp(join(tmpdir(), 'tributary-files-')))
await writeFile(join(dir, 'all.csv'), '')
afterAll(() => rm(dir, { recursive: true }))

it.each([
  ['.', undefined, '**/*'],
  ['.', 'consented.csv', 'consented.csv'],
  ['all.csv', undefined, 'all.csv'],
  ['all.csv', '**/*.csv', 'all.csv'],
  ['*.csv', undefined, '*.csv'],
  ['*.csv', 'consented.csv', 'consented.csv'],
  ['*.csv', 'consented-*.csv', 'consented-*.csv'],
  ['2024-??.csv', '*.csv', '2024-??.csv'],
  ['**/*.csv', 'consented/*.csv', 'consented/*.csv'],
  ['*/*.csv', '**/*', '*/*.csv'],
])('path %s with files %s reads %s', async (path, files, expected) => {
  expect(await locateFiles({ path: join(dir, path), files })).toMatchObject({
    dir,
    path: join(dir, expected),
  })
})

it.each([
  ['all.csv', 'consented.csv'],
  ['all.csv', '*.parquet'],
  ['*.csv', 'consented.txt'],
  ['*.csv', 'old/consented.csv'],
  ['*.csv', 'consented*'],
  ['a?.csv', '*b.csv'],
  ['*/*.csv', '**/a.csv'],
])('path %s with files %s reads nothing, and says why', async (path, files) => {
  await expect(locateFiles({ path: join(dir, path), files })).rejects.toThrow('neither includes the other')
})
