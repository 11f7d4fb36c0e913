import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { SampleTable } from '#data-readers/read.ts'
import { getCandidates } from './candidates.ts'
import type { DeviceParts } from './engine/device.ts'
import { loadDeviceData, buildDevices, warnOfScatteredSamples } from './fleet-data.ts'
import { prepareSimulation } from './prepare.ts'
import { DeviceReader } from './engine/device-reader.ts'
import type { DeviceData } from './fleet/tables.ts'
import { writeTestFolder, type TestFolder } from './testing/folder.ts'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-fleet-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

async function loadFleets(): Promise<{ data: Map<string, DeviceData>; devices: DeviceParts[] }[]> {
  const prepared = await prepareSimulation(folder)
  return Promise.all(
    prepared.campaign.rounds.map(async (round) => {
      const candidates = getCandidates(prepared.campaign, round)
      const data = await loadDeviceData(prepared, candidates)
      return { data, devices: buildDevices(prepared, candidates, data) }
    }),
  )
}

it('splits by a device column and excludes that column from the features', async () => {
  writeTestFolder(folder, {
    rounds: { a: {} },
    data: 6,
    fleet: 'data: { file: named.csv, split: { type: Column, column: who } }',
  })
  const [header, ...rows] = readFileSync(join(folder, 'samples.csv'), 'utf8').trim().split('\n')
  const named = rows.map((row, index) => `${index % 3 === 0 ? 'x' : 'y'},${row}`)
  writeFileSync(join(folder, 'named.csv'), [`who,${header}`, ...named].join('\n'))
  const [fleet] = await loadFleets()
  expect(fleet?.devices.map(({ name, rows: own }) => [name, own])).toEqual([
    ['x', 2],
    ['y', 4],
  ])
  const table = (await new DeviceReader(fleet?.data ?? new Map(), undefined).read('x')) as SampleTable
  expect(table.featureColumns).toEqual(['a', 'b', 'c'])
  const own = [rows[0], rows[3]].map((row) => row?.split(',').slice(0, 3).map(Number))
  expect([...table.features]).toEqual(own.flat())
  // A skipped line (the repeated header) must not create a device.
  writeFileSync(join(folder, 'named.csv'), [`who,${header}`, `who,${header}`, ...named].join('\n'))
  const [again] = await loadFleets()
  expect(again?.devices.map(({ name, rows: own }) => `${name} ${own}`)).toEqual(['x 2', 'y 4'])
})

it("caps a device's bandwidth at the profile's limit and the campaign's limit", async () => {
  const limited: TestFolder['rounds'] = { all: {}, half: { transfer: { linkFraction: 0.5 } } }
  writeTestFolder(folder, {
    rounds: limited,
    data: 9,
    profile: { link: { bandwidth: '100k' } },
    fleet: 'devices: 2\ndata: { file: samples.csv, split: { type: Even } }\nbytesPerSecond: { median: 70k }',
  })
  const rates = (await loadFleets()).map(({ devices }) => devices.map(({ link }) => link.downBytesPerSecond))
  expect(rates).toEqual([
    [70_000, 70_000],
    [50_000, 50_000],
  ])
})

const EVEN = 'devices: 3\ndata: { split: { type: Even } }'
it.each([
  { rows: 'independent rows', settings: {}, fleet: EVEN, warnings: 0 },
  { rows: 'subjects', settings: { groupBy: ['label'] }, fleet: EVEN, warnings: 1 },
  {
    rows: 'subjects in their own directories',
    settings: { groupBy: ['label'] },
    fleet: 'seed: 1',
    warnings: 0,
  },
])('warns only if a split scatters series or subjects: $rows', async ({ settings, fleet, warnings }) => {
  const datasets = [
    { name: 'digits', hostPath: '/srv/digits/samples.csv', labelColumns: ['label'], ...settings },
  ]
  writeTestFolder(folder, { rounds: { a: {} }, data: { a: 12, b: 12 }, fleet, profile: { datasets } })
  const [loaded] = await loadFleets()
  const { split } = (await prepareSimulation(folder)).fleet.data
  expect([...(loaded?.data.values() ?? [])].every((own) => 'table' in own)).toBe(true)
  expect(warnOfScatteredSamples(split, loaded?.data.values() ?? [])).toHaveLength(warnings)
})

it('names all pooled directories, because messages count the samples of all', async () => {
  writeTestFolder(folder, { rounds: { a: {} }, data: { a: 4, b: 5, c: 6 }, fleet: EVEN })
  const [loaded] = await loadFleets()
  expect(loaded?.data.get('device-1')).toMatchObject({
    table: { rows: 15, path: `${join(folder, 'data/a/samples.csv')} (pooled with 2 more)` },
  })
})
