import { expect, it } from 'vitest'
import { isBrief } from './brief-work.ts'
import type { DeviceData, SharedData } from './fleet/tables.ts'

const table = { rows: 1000 } as SharedData
const unreadable: DeviceData = { reason: 'DatasetUnreadable', message: 'no such file' }

it.each<{ name: string; rounds: number[]; devices: DeviceData[]; expected: boolean }>([
  { name: 'few rounds', rounds: [9], devices: [{ table }, unreadable], expected: true },
  { name: 'many rounds', rounds: [10], devices: [{ table }], expected: false },
  { name: 'several campaigns', rounds: [5, 5], devices: [{ table }], expected: false },
  { name: 'several devices', rounds: [5], devices: [{ table }, { table }], expected: false },
  {
    name: 'a share of a table',
    rounds: [10],
    devices: [{ table, rows: new Uint32Array(9) }],
    expected: true,
  },
  {
    name: 'images',
    rounds: [1],
    devices: [{ table: { rows: 1000, folders: [{}] } as unknown as SharedData }],
    expected: false,
  },
])('returns $expected for $name with a model of 10 kB', ({ rounds, devices, expected }) => {
  const specs = rounds.map((count) => ({ rounds: count }))
  expect(isBrief(specs, 10_000, devices)).toBe(expected)
})
