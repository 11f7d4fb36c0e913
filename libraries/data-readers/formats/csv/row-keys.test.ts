import { describe, expect, it } from 'vitest'

import type { Rows } from '../../table/table.ts'
import { CsvReader } from './csv.ts'
import type { RowKeySettings } from '../../table/row-keys.ts'

const TIME = { column: 'time', format: 'Auto', timeZone: 'UTC' } as const

async function read(
  text: string | Buffer,
  settings: RowKeySettings & { readonly featureColumns?: readonly string[] },
): Promise<Rows> {
  const reader = new CsvReader({ labelColumns: ['y'], ...settings }, 100_000)
  reader.read(Buffer.from(text))
  return await reader.end()
}

describe('time and group columns', () => {
  it('reads times and groups separately from the features', async () => {
    const text =
      'time,road,x,y\n2026-03-04T12:00Z,A1,5,0\n2026-03-04T12:01Z,A2,6,1\n2026-03-04T12:02Z,"A1",7,1\n'
    const { times = [], groups = [], ...table } = await read(text, { time: TIME, groupBy: ['road'] })
    expect(table).toMatchObject({ featureColumns: ['x'], rows: 3 })
    expect([...table.features]).toEqual([5, 6, 7])
    expect([...times].map((time) => time - Date.UTC(2026, 2, 4, 12))).toEqual([0, 60_000, 120_000])
    expect([...groups]).toEqual([0, 1, 0])
  })

  it('groups rows by the combination of several columns', async () => {
    const text = 'day,road,x,y\n1,A,0,0\n1,B,0,0\n2,A,0,0\n1,B,0,0\n2,B,0,0\n'
    const { groups = [] } = await read(text, { groupBy: ['day', 'road'] })
    expect([...groups]).toEqual([0, 1, 2, 1, 3])
  })

  it('keeps keys aligned with rows across the fast and slow paths', async () => {
    const lines = Array.from({ length: 20_000 }, (_, row) => {
      const value = row % 7 === 0 ? `"${row}"` : `${row} `
      return row % 1000 === 999
        ? `\n${row * 60},Straße ${row % 3},1e0,${value}`
        : `${row * 60},Straße ${row % 3},1,${value}`
    })
    const time = { ...TIME, format: 'Seconds' } as const
    const text = Buffer.from(['time,road,x,y', ...lines, ''].join('\n'), 'latin1')
    const { times = [], groups = [], labels } = await read(text, { time, groupBy: ['road'] })
    expect(labels).toHaveLength(20_000)
    expect([...labels].every((row, at) => times[at] === row * 60_000 && groups[at] === row % 3)).toBe(true)
  })

  it('uses a key column as a feature if the model names it', async () => {
    const time = { column: 'minute', format: 'Minutes', timeZone: 'UTC' } as const
    const table = await read('minute,y\n7,0\n8,1\n', { time, featureColumns: ['minute'] })
    expect([...table.features]).toEqual([7, 8])
    expect([...(table.times ?? [])]).toEqual([420_000, 480_000])
  })
})

it.each([
  {
    name: 'an ambiguous date',
    text: 'time,x,y\n03/04/2026,1,0\n04/04/2026,1,0\n',
    keys: { time: TIME },
    want: 'line 2, column "time" may begin with the day or with the month (and 1 more line like it); set time.format of the DeviceProfile\'s data set to DayFirst or MonthFirst',
  },
  {
    name: 'an empty group',
    text: 'road,x,y\n,1,0\n',
    keys: { groupBy: ['road'] },
    want: 'line 2, column "road" is empty, so the row has no group',
  },
  {
    name: 'a missing column',
    text: 'road,x,y\nA,1,0\n',
    keys: { groupBy: ['street'] },
    want: 'column "street" is not in the header',
  },
  {
    name: 'an unknown time zone',
    text: 'time,x,y\n2026-01-01,1,0\n',
    keys: { time: { ...TIME, timeZone: 'Europe/Atlantis' } },
    want: 'unknown time zone "Europe/Atlantis"; write time.timeZone as in Europe/Berlin',
  },
])('reports $name', async ({ text, keys, want }) => {
  await expect(read(text, keys)).rejects.toThrow(want)
})
