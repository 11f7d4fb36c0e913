import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { pathIn, placeData } from './device-data.ts'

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
    name: 'a file in its folder',
    file: 'traffic/samples.csv',
    dataset: { hostPath: '/srv/traffic/samples.csv' },
  },
  {
    name: 'the readings of a sensor',
    file: 'segments.sqlite',
    dataset: { hostPath: '/var/lib/tributary-readings/default_gateway/segments.sqlite' },
  },
  { name: 'files', file: 'day-1.csv', dataset: { hostPath: '/srv/traffic', files: 'day-*.csv' } },
  {
    name: 'files in their folder',
    file: 'traffic/day-1.csv',
    dataset: { hostPath: '/srv/traffic', files: 'day-*.csv' },
  },
])('$name of a device lie where a pod looks for them', ({ file, dataset }) => {
  const [own, disk] = [join(root, 'device-1'), join(root, 'disk')]
  mkdirSync(dirname(join(own, file)), { recursive: true })
  writeFileSync(join(own, file), file)
  expect(placeData(disk, own, [dataset, { hostPath: '/srv/other.csv' }])).toEqual(['/srv/other.csv'])
  const placed = dataset.files === undefined ? dataset.hostPath : join(dataset.hostPath, 'day-1.csv')
  expect(readFileSync(join(disk, placed), 'utf8')).toBe(file)
  expect(pathIn(own, dataset)).toBe(join(own, dirname(file), dataset.files ?? basename(file)))
})

it('a file in the folder of another data set is no link among the data of a device', () => {
  const own = join(root, 'device-1')
  mkdirSync(own)
  writeFileSync(join(own, 'b.csv'), '')
  const datasets = [{ hostPath: '/srv/traffic/b.csv' }, { hostPath: '/srv/traffic', files: '*.csv' }]
  expect(placeData(join(root, 'disk'), own, datasets)).toEqual([])
  expect(readdirSync(own)).toEqual(['b.csv'])
})
