// Builds samples from a collector's stored readings, including delayed labels from a second sensor.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import type { TrainingManifest } from '#training/index.ts'

import { type Reading, Readings } from './formats/testing/readings.ts'
import { readDataset, dropInvalidLabels } from './dataset.ts'
import type { Extent } from './sample-set.ts'
import { gatherInputs } from './windows/inputs.ts'
import { DatasetConfiguration } from './configuration.ts'

const HOUR = 3_600_000

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'readings-'))
})
afterEach(async () => {
  await rm(folder, { recursive: true })
})

type Changes = Partial<Record<keyof DatasetConfiguration, unknown>>

/** Reads with the configuration that the operator generates for a sensor. */
async function read(changes: Changes = {}, again?: Extent) {
  const table = await readDataset(
    DatasetConfiguration.parse({
      path: join(folder, 'presses.sqlite'),
      sqlite: { table: 'readings' },
      time: { column: 'time', format: 'Milliseconds' },
      groupBy: ['device'],
      reread: 'EachRound',
      collected: true,
      featureColumns: ['heat'],
      labelColumns: ['fault'],
      ...changes,
    }),
    again,
  )
  const { labels, skipped, extent } = table
  return { features: [...gatherInputs(table)], labels: [...labels], skipped, extent, table }
}

const readError = async (changes?: Changes): Promise<string> =>
  await read(changes).then(
    () => '',
    (error: unknown) => String(error).replaceAll(`${folder}/`, ''),
  )

type Row = readonly [hour: number, device: string, ...values: (number | null)[]]

function storeRows(sensor: string, columns: readonly string[], ...rows: readonly Row[]): void {
  using readings = new Readings(join(folder, `${sensor}.sqlite`), columns)
  readings.add(...rows.map(([hour, device, ...values]): Reading => ({ time: hour * HOUR, device, values })))
}

describe('sensor readings', () => {
  it('skips rows that lack a required input or the label', async () => {
    storeRows(
      'presses',
      ['heat', 'fault', 'other'],
      [1, 'a', 10, 0, null],
      [2, 'a', null, 0, 1],
      [3, 'a', 30, null, 1],
      [4, 'a', 40, 1, 1],
    )
    const { features, labels, skipped } = await read()
    expect({ features, labels, skipped }).toEqual({
      features: [10, 40],
      labels: [0, 1],
      skipped: { missingValue: 1, noLabel: 1 },
    })
    expect((await read({ optionalColumns: ['heat'] })).features).toEqual([10, NaN, 40])
  })

  it('excludes rows with a missing value from windows', async () => {
    storeRows(
      'presses',
      ['heat', 'fault'],
      [1, 'a', 10, 0],
      [2, 'a', 20, 0],
      [3, 'a', null, 0],
      [4, 'a', 40, 1],
      [5, 'a', 50, 1],
    )
    const window = { rows: 2, order: 'RowsFirst' }
    expect((await read({ window })).features).toEqual([10, 20, 40, 50])
  })

  it('does not use a forecast label if a gap in the readings separates it from the sample', async () => {
    storeRows('presses', ['heat', 'fault'], [1, 'a', 10, 0], [2, 'a', 20, 1], [9, 'a', 30, 2])
    expect(await read({ ahead: 1, stepSeconds: 3600 })).toMatchObject({ features: [10], labels: [1] })
  })

  it("drops samples whose label is outside the model's class range", async () => {
    storeRows('presses', ['heat', 'fault'], [1, 'a', 10, 0], [2, 'a', 20, -1], [3, 'a', 30, 1])
    const manifest = { loss: {}, label: { type: 'int32', classes: 2 } } as TrainingManifest
    const { rows, features, labels, spans = [] } = dropInvalidLabels((await read()).table, manifest)
    expect([rows, [...features], [...labels]]).toEqual([2, [10, 30], [0, 1]])
    expect([...spans]).toEqual([HOUR, HOUR, 3 * HOUR, 3 * HOUR])
  })

  it('drops rows with an undeclared class, and fails if no row is left', async () => {
    storeRows('presses', ['heat', 'fault'], [1, 'a', 10, 0], [2, 'a', 20, 7], [3, 'a', 30, 1])
    expect((await read({ labelClasses: ['0', '1'] })).labels).toEqual([0, 1])
    expect(await readError({ labelClasses: ['good', 'bad'] })).toContain(
      "data set presses.sqlite: none of its 3 labels is a class declared in the EdgeModel's outputs",
    )
  })

  it.each<{ name: string; given: () => unknown; want: string }>([
    {
      name: 'the file is missing',
      given: () => undefined,
      want: 'this node has no readings of the sensor yet',
    },
    {
      name: 'the file is still empty',
      given: async () => {
        await writeFile(join(folder, 'presses.sqlite'), '')
      },
      want: 'this node has no readings of the sensor yet',
    },
    {
      name: 'the table is empty',
      given: () => {
        storeRows('presses', ['heat', 'fault'])
      },
      want: 'this node has no readings of the sensor yet',
    },
    {
      name: 'no row has all values',
      given: () => {
        storeRows('presses', ['heat', 'fault'], [1, 'a', null, 0], [2, 'a', null, 0])
      },
      want: 'none of its 2 samples has all values: 2 rows lack column "heat"; let the EdgeModel',
    },
    {
      name: 'a column is missing',
      given: () => {
        storeRows('presses', ['warmth', 'fault'], [1, 'a', 1, 0])
      },
      want: 'column "heat" is not in the file',
    },
  ])('explains why there are no samples when $name', async ({ given, want }) => {
    await given()
    expect(await readError()).toContain(`data set presses.sqlite: ${want}`)
  })
})

describe('delayed labels', () => {
  const later = { labelsFrom: { file: 'findings.sqlite', withinSeconds: 7200 } }
  const otherwise = { labelsFrom: { ...later.labelsFrom, otherwise: '0' } }
  const heat = (device: string, ...hours: number[]): Row[] => hours.map((hour) => [hour, device, hour])

  beforeEach(() => {
    storeRows('presses', ['heat'], ...heat('a', 1, 2, 3, 4, 5, 6), ...heat('b', 3, 4))
  })

  it("uses the device's first label within the deadline", async () => {
    storeRows('findings', ['fault'], [4, 'a', 1], [4.5, 'a', 2], [4, 'b', null], [6, 'b', 3], [5, 'c', 4])
    const { features, labels, skipped } = await read(later)
    expect(features).toEqual([2, 3, 4, 4])
    expect(labels).toEqual([1, 1, 1, 3])
    expect(skipped).toEqual({ noLabel: 4 })
  })

  it('applies the default label only after the deadline has passed', async () => {
    storeRows('findings', ['fault'], [4, 'a', 1])
    expect(await read(otherwise)).toMatchObject({ features: [1, 2, 3, 3, 4], labels: [0, 1, 1, 0, 1] })
    storeRows('findings', ['fault'], [6.5, 'b', 1])
    expect(await read(otherwise)).toMatchObject({ features: [1, 2, 3, 3, 4, 4], labels: [0, 1, 1, 0, 1, 0] })
  })

  it('handles a label file that does not exist yet', async () => {
    expect(await read(otherwise)).toMatchObject({ features: [1, 2, 3, 3], labels: [0, 0, 0, 0] })
    expect(await readError(later)).toContain('presses.sqlite: none of its 8 samples has a label yet')
  })

  it('maps delayed labels to classes', async () => {
    storeRows('findings', ['fault'], [4, 'a', 12])
    expect((await read({ ...otherwise, labelLimits: [20, 10] })).labels).toEqual([2, 1, 1, 2, 1])
    const labelClasses = ['12', '0']
    expect((await read({ ...otherwise, labelClasses })).labels).toEqual([1, 0, 0, 1, 0])
  })

  it("ignores a label that arrives before the end of the sample's last time step", async () => {
    storeRows('findings', ['fault'], [4.5, 'a', 1])
    expect((await read({ ...later, stepSeconds: 3600 })).features).toEqual([2, 3])
  })

  it('uses a label that arrived six hours late when the data is next read', async () => {
    const shift = { labelsFrom: { ...later.labelsFrom, withinSeconds: 8 * 3600 } }
    storeRows('findings', ['fault'], [1, 'a', 0])
    expect(await read(shift)).toMatchObject({ features: [1], labels: [0] })
    storeRows('findings', ['fault'], [10, 'b', 1])
    expect(await read(shift)).toMatchObject({ features: [1, 3, 4], labels: [0, 1, 1] })
  })

  it("measures the deadline from a window's last row", async () => {
    storeRows('findings', ['fault'], [4, 'a', 1])
    const window = { rows: 2, order: 'RowsFirst' }
    expect(await read({ ...later, window })).toMatchObject({
      features: [1, 2, 2, 3, 3, 4],
      labels: [1, 1, 1],
    })
  })

  it('names the label file or the invalid field in errors', async () => {
    storeRows('findings', ['finding'], [4, 'a', 1])
    expect(await readError(later)).toContain('findings.sqlite: label column "fault" is not in the file')
    const labelsFrom = { ...later.labelsFrom, file: 'none.sqlite', otherwise: 'fine' }
    expect(await readError({ labelsFrom })).toContain(
      'outputs.later.otherwise of the EdgeModel is "fine", expected a number',
    )
  })

  it('reproduces an earlier read after rows and labels are appended', async () => {
    storeRows('findings', ['fault'], [4, 'a', 1])
    const first = await read(otherwise)
    storeRows('presses', ['heat'], ...heat('b', 2, 9))
    storeRows('findings', ['fault'], [3.5, 'a', 5])
    expect(await read(otherwise, first.extent)).toEqual(first)
    expect((await read(otherwise)).labels).not.toEqual(first.labels)
  })
})
