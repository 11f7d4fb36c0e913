import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { DatasetConfiguration } from '#data-readers/configuration.ts'
import { readDataset } from '#data-readers/dataset.ts'
import { computeStatistics } from './compute-statistics.ts'

const dir = mkdtempSync(join(tmpdir(), 'tributary-statistics-'))
afterAll(() => rmSync(dir, { recursive: true }))

const WARDS = ['surgery', 'cardiology']
const REQUEST = JSON.stringify({ columns: [{ name: 'ward', categories: WARDS }], minCellCount: 1 })

async function countWards(settings: object): Promise<number[] | undefined> {
  const path = join(dir, 'patients.csv')
  const wards = [...new Array<string>(30).fill('surgery'), 'cardiology', 'oncology', 'oncology', '']
  writeFileSync(path, ['name,ward', ...wards.map((ward, row) => `patient ${row},${ward}`), ''].join('\n'))
  const configuration = DatasetConfiguration.parse({
    path,
    labelColumns: [],
    unlabeled: true,
    otherCategory: true,
    ...settings,
    featureColumns: ['ward'],
    optionalColumns: ['ward'],
    featureCategories: { ward: WARDS },
  })
  return computeStatistics(await readDataset(configuration), REQUEST).statistics.values['0.0']?.values
}

it('counts missing and undeclared values instead of failing with their line', async () => {
  expect(await countWards({ minCellCount: 1 })).toEqual([33, 1, 0, 0, 0, 30, 1, 2])
})

it('applies the default floor although the request asks for a lower one', async () => {
  expect(await countWards({})).toEqual([33, 1, 0, 0, 0, 23, 0, 0])
})

it('rejects the name of an array', async () => {
  const path = join(dir, 'spectra.jsonl')
  writeFileSync(path, '{"spectrum": [1, 2]}\n')
  const settings = { path, labelColumns: [], unlabeled: true, featureColumns: ['spectrum'] }
  const data = await readDataset(DatasetConfiguration.parse(settings))
  const request = JSON.stringify({ columns: [{ name: 'spectrum' }] })
  expect(() => computeStatistics(data, request)).toThrow('"spectrum" is not a single column')
})
