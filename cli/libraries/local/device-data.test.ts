import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { resolveDatasetPath, linkDatasets } from './device-data.ts'

let root: string
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'device-data-'))
})
afterEach(() => {
  rmSync(root, { recursive: true })
})

it.each([
  { name: 'a file', file: 'samples.csv', dataset: { hostPath: '/srv/traffic/samples.csv' } },
  {
    name: 'a file in a subdirectory',
    file: 'traffic/samples.csv',
    dataset: { hostPath: '/srv/traffic/samples.csv' },
  },
  {
    name: 'a sensor database',
    file: 'segments.sqlite',
    dataset: { hostPath: '/var/lib/tributary-readings/default_gateway/segments.sqlite' },
  },
  { name: 'files', file: 'day-1.csv', dataset: { hostPath: '/srv/traffic', files: 'day-*.csv' } },
  {
    name: 'files in a subdirectory',
    file: 'traffic/day-1.csv',
    dataset: { hostPath: '/srv/traffic', files: 'day-*.csv' },
  },
])('creates a link at the path that the pod reads: $name', ({ file, dataset }) => {
  const dataDir = join(root, 'device-1')
  const disk = join(root, 'disk')
  mkdirSync(dirname(join(dataDir, file)), { recursive: true })
  writeFileSync(join(dataDir, file), file)
  expect(linkDatasets(disk, dataDir, [dataset, { hostPath: '/srv/other.csv' }])).toEqual(['/srv/other.csv'])
  const placed = dataset.files === undefined ? dataset.hostPath : join(dataset.hostPath, 'day-1.csv')
  expect(readFileSync(join(disk, placed), 'utf8')).toBe(file)
  expect(resolveDatasetPath(dataDir, dataset)).toBe(
    join(dataDir, dirname(file), dataset.files ?? basename(file)),
  )
})

it("creates no symlink in the device's data when a data set's file is inside the directory of another data set", () => {
  const dataDir = join(root, 'device-1')
  mkdirSync(dataDir)
  writeFileSync(join(dataDir, 'b.csv'), '')
  const datasets = [{ hostPath: '/srv/traffic/b.csv' }, { hostPath: '/srv/traffic', files: '*.csv' }]
  expect(linkDatasets(join(root, 'disk'), dataDir, datasets)).toEqual([])
  expect(readdirSync(dataDir)).toEqual(['b.csv'])
})

it.each([
  { name: 'a class', file: 'red/1.png', labels: { type: 'Folder' }, root: '' },
  { name: 'the classes', file: 'red/dark/1.png', labels: { type: 'Folder' }, root: 'red' },
  { name: 'images beside a table', file: 'a.csv', labels: { type: 'Table', file: 'a.csv' }, root: '' },
  { name: 'images beside masks', file: 'm/1.png', labels: { type: 'Masks', directory: 'm' }, root: '' },
] as const)('finds the root if a directory named like the hostPath holds $name', (example) => {
  for (const dir of ['red', dirname(example.file)]) mkdirSync(join(root, dir), { recursive: true })
  writeFileSync(join(root, example.file), '')
  const dataset = { hostPath: '/srv/red', files: '**/*', labels: example.labels }
  expect(resolveDatasetPath(root, dataset)).toBe(join(root, example.root, '**/*'))
})
