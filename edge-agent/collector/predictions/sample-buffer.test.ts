import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { someNumbers } from '#training/testdata/models.ts'

import { fromTable } from '../../model-server/http/table-request.ts'
import { DatasetConfiguration } from '#data-readers/configuration.ts'
import { readDataset } from '#data-readers/dataset.ts'
import { gatherInputs } from '#data-readers/windows/inputs.ts'
import type { Row } from '../row.ts'
import { SensorDatabase } from '../store/database.ts'
import { makeSensor } from '../testing/sensors.ts'
import { toInputTensors } from './agent-client.ts'
import { readRecentRows } from '../actuators/recent-rows.ts'
import { createSampleBuilder, type SampleRow, SampleBuffer } from './sample-buffer.ts'

const MINUTE = 60_000

describe('SampleBuffer', () => {
  const rowAt = (minute: number, device = 'a'): Row => ({
    sensor: 'segments',
    device,
    timeMs: minute * MINUTE,
    values: [minute],
  })

  it.each([
    { name: 'returns a sample once there are enough rows', minutes: [1, 2, 3, 4], want: ['1 2 3', '2 3 4'] },
    { name: 'returns no sample that spans a gap', minutes: [1, 2, 4, 5, 6], want: ['4 5 6'] },
    {
      name: 'returns no sample with two rows of the same timestamp',
      minutes: [1, 2, 2, 3, 4],
      want: ['2 3 4'],
    },
    { name: 'inserts a late row in time order', minutes: [1, 2, 4, 3], want: ['2 3 4'] },
    { name: 'ignores a row that is older than the whole window', minutes: [2, 3, 4, 1], want: ['2 3 4'] },
    {
      name: 'keeps the first row of a step, as the store does',
      minutes: [1, 2, 2, 3],
      isStepped: true,
      want: ['1 2 3'],
    },
  ])('$name', ({ minutes, isStepped = false, want }) => {
    const samples = new SampleBuffer({ rows: 3, maximumGapSeconds: 60, places: [0], isStepped })
    const found = minutes.map((minute) => samples.add(rowAt(minute)))
    const shown = found.map((sample) => sample?.map(({ values }) => values[0]).join(' '))
    expect(shown.filter((sample) => sample !== undefined)).toEqual(want)
  })

  it("uses new rows after the node's clock is corrected backward", () => {
    const samples = new SampleBuffer({ rows: 1, places: [0], isStepped: false })
    const found = [9_000_000, 1, 2].map((minute) => samples.add(rowAt(minute), minute * MINUTE))
    expect(found.map((sample) => sample?.[0]?.values[0])).toEqual([9_000_000, 1, 2])
  })

  it('keeps the rows of different devices separate', () => {
    const samples = new SampleBuffer({ rows: 2, places: [0], isStepped: false })
    const found = [rowAt(1), rowAt(2, 'b'), rowAt(3), rowAt(4, 'b')].map((row) => samples.add(row))
    expect(found.map((sample) => sample?.map(({ timeMs }) => timeMs / MINUTE))).toEqual([
      undefined,
      undefined,
      [1, 3],
      [2, 4],
    ])
  })
})

describe('inference input', () => {
  const sensor = makeSensor({ properties: [{ name: 'speed' }, { name: 'count' }, { name: 'other' }] })
  const columns = ['count', 'speed']
  const window = { rows: 4, order: 'ColumnsFirst', maximumGapSeconds: 60 } as const
  const form = { ...window, places: [1, 0], isStepped: false }

  let folder: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'samples-'))
  })
  afterEach(() => {
    rmSync(folder, { recursive: true })
  })

  /** Rows for three devices, with occasional missing rows and values. */
  function manyRows(): Row[] {
    const numbers = someNumbers(4000)
    return numbers.flatMap((number, place) => {
      const device = `d${place % 3}`
      const minute = Math.floor(place / 3)
      const values = [
        place % 17 === 0 ? null : number * 10 ** (place % 9),
        place % 5 === 0 ? -0 : 1 / number,
        7,
      ]
      return place % 23 === 0 ? [] : [{ sensor: sensor.name, device, timeMs: minute * MINUTE, values }]
    })
  }

  function store(rows: readonly Row[]): string {
    const file = join(folder, 'segments.sqlite')
    const names = sensor.properties.map(({ name }) => name)
    const settings = { file, columns: names, isStepped: false, retentionMs: Infinity, maximumBytes: 2 ** 30 }
    const database = new SensorDatabase(settings)
    database.append(rows)
    database.close()
    return file
  }

  /** Returns the model's input tensor as hex. */
  function toInputHex(sample: readonly SampleRow[]): string {
    const tensors = JSON.parse(JSON.stringify(toInputTensors(columns, sample))) as ReturnType<
      typeof toInputTensors
    >
    const described = columns.map((name) => ({ name, optional: true }))
    const input = { name: 'x', type: 'float32', shape: [-1, 2, 4], columns: described, window } as const
    const [served] = fromTable(tensors, [input])
    return Buffer.from((served!.data as Float32Array).buffer).toString('hex')
  }

  function collectInputs(samples: SampleBuffer, rows: readonly Row[]): string[] {
    return rows.flatMap((row) => {
      const sample = samples.add(row)
      return sample ? [toInputHex(sample)] : []
    })
  }

  it('matches the training sample bit for bit, for more than 1,000 windows', async () => {
    const rows = manyRows()
    const samples = new SampleBuffer(form)
    const served = collectInputs(samples, rows)
    const configuration = {
      path: store(rows),
      labelColumns: ['other'],
      featureColumns: columns,
      optionalColumns: columns,
      window,
      time: { column: 'time', format: 'Milliseconds' },
      groupBy: ['device'],
    }
    const table = await readDataset(DatasetConfiguration.parse(configuration))
    const width = columns.length * window.rows
    const inputs = gatherInputs(table)
    const trained = Array.from({ length: table.rows }, (_, row) =>
      Buffer.from(inputs.slice(row * width, (row + 1) * width).buffer).toString('hex'),
    )
    expect(served.length).toBeGreaterThan(1000)
    expect(served.toSorted()).toEqual(trained.toSorted())
  })

  it('is unaffected by a collector restart', () => {
    const rows = manyRows().slice(0, 100)
    const before = new SampleBuffer(form)
    const after = new SampleBuffer(form)
    for (const row of rows.slice(0, 60)) before.add(row)
    const known = readRecentRows(store(rows.slice(0, 60)), sensor, {
      rows: window.rows,
      among: 60,
      beforeMs: 0,
    })
    for (const row of known) after.add(row)
    expect(collectInputs(after, rows.slice(60))).toEqual(collectInputs(before, rows.slice(60)))
  })
})

it('derives the calendar columns of each row in local time', () => {
  const calendar = { hour: 'hour', weekend: 'free', timeZone: 'Australia/Adelaide' }
  const input = { columns: ['hour', 'speed', 'free'], rows: 1, calendar }
  const sensor = { properties: [{ name: 'speed' }] } as Parameters<typeof createSampleBuilder>[1]
  const { samples } = createSampleBuilder({ model: 'm', sensor: 's', input }, sensor)
  const row = { sensor: 's', device: 'a', timeMs: Date.parse('2026-01-02T20:00:00Z'), values: [50] }
  expect(samples?.add(row)?.[0]?.values).toEqual([6.5, 50, 1])
})
