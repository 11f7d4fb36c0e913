import { mkdir, mkdtemp, realpath, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { readDatasetConfiguration } from '#data-readers/configuration.ts'
import { readDataset } from '#data-readers/dataset.ts'
import { listFiles } from '#data-readers/files/list-files.ts'
import { listFolder } from '#data-readers/folders/list-folder.ts'
import { toPolicy } from '../policy.ts'
import { locateDataset } from './dataset.ts'
import { describePlace, locateFiles } from './files.ts'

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
])('path %s with files %s reads nothing, and says why', async (path, files) => {
  await expect(locateFiles({ path: join(dir, path), files })).rejects.toThrow('no file matches both')
})

async function locateOverlap(
  path: string,
  names: readonly string[],
  data: Record<string, unknown>,
  trainer?: string,
) {
  const root = await mkdtemp(join(dir, 'overlap-'))
  await mkdir(join(root, 'day=1'))
  for (const [index, name] of names.entries()) await writeFile(join(root, name), `x,y\n${index},1\n`)
  const policy = toPolicy({ datasets: { own: { path: join(root, path), files: 'ok.*' } } }).datasets.get(
    'own',
  )!
  const found = await locateDataset(policy, { dataset: 'own', data, trainer })
  expect(describePlace(found, policy)).toBe(`${join(root, path)}, only the files "ok.*"`)
  return readDatasetConfiguration(found.configuration, found.dir)
}

it.each(['', 'day=1/'])(
  'reads the tables in "%s" that match both of two overlapping patterns',
  async (below) => {
    const names = ['ok.1.csv', 'other.csv', 'ok.txt', 'ok.csv'].map((name) => below + name)
    const settings = await locateOverlap('*.csv', names, { featureColumns: ['x'], labelColumns: ['y'] })
    expect([...(await readDataset(settings)).features]).toEqual([0, 3])
  },
)

it('lists the images that match both of two overlapping patterns', async () => {
  const data = { labels: { type: 'None' }, labelColumns: [], unlabeled: true, image: {} }
  const files = await listFolder(await locateOverlap('*.jpg', ['ok.JPG', 'other.jpg', 'ok.png'], data))
  expect([files.count, files.getName(0)]).toEqual([1, 'ok.JPG'])
})

it('refuses a trainer that would get only one of two patterns, and a second pattern from the center', async () => {
  await expect(locateOverlap('*.csv', [], {}, 'own')).rejects.toThrow('a trainer gets one pattern')
  await expect(locateOverlap('*.csv', [], { onlyFiles: '/*' })).rejects.toThrow('only the site chooses')
})

it.each([
  ['*.csv', '2024*.csv', ['2023.csv', 'consent=no/2024.csv']],
  ['*/*.csv', '_*/*.csv', ['a/y.csv', '_raw/y.csv']],
  ['*public*.csv', '{public,secret}*.csv', ['a-public.csv', 'secret-1.csv']],
])('does not let path %s be widened by files %s', async (path, files, names) => {
  const root = await mkdtemp(join(dir, 'wider-'))
  for (const name of names) {
    await mkdir(dirname(join(root, name)), { recursive: true })
    await writeFile(join(root, name), 'x\n1\n')
  }
  const found = await locateFiles({ path: join(root, path), files })
  await expect(listFiles(found.path, found.onlyFiles)).rejects.toThrow('no non-empty file matches')
})

it('takes files that end in ** for all subdirectories', async () => {
  const found = await locateFiles({ path: join(dir, '*/*.csv'), files: '**' })
  expect(found.onlyFiles).toBe(join(dir, '**/*'))
})
