/*
 * Stores roadside messages with the collector, reads them back, and checks that they yield the example's prepared
 * samples.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'

import { afterAll, beforeAll, expect, it } from 'vitest'
import { parse } from 'yaml'

import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { withFiles } from '#crds/device-profile/readings.ts'
import { CollectionConfiguration } from '#edge-agent/collector/configuration.ts'
import { Intake } from '#edge-agent/collector/intake/intake.ts'
import type { Row } from '#edge-agent/collector/row.ts'
import { SensorDatabase } from '#edge-agent/collector/store/database.ts'
import { readDataset } from '#data-readers/dataset.ts'
import { gatherInputs } from '#data-readers/windows/inputs.ts'
import { DatasetConfiguration } from '#data-readers/configuration.ts'
import {
  buildNodeDataset,
  getModelDataConfig,
} from '#operator/federated-round/training-pod/dataset-config.ts'

import { openExample, readSamples } from '../campaign.ts'
import { generateReports } from './reports.ts'
import { generateLog, HEADER } from './samples.ts'

/** Use one day and one district to keep the test fast. All days and districts have the same structure. */
const DAY = 1
const DISTRICT = 'northwest'
const BEGIN = Date.UTC(2026, 2, 1, 7)
const HOUR_MS = 3_600_000
/** Rounding error of the example's files. */
const ROUNDING = 0.0005 + 1e-6

const readSpec = (file: string): unknown =>
  (parse(readFileSync(join(import.meta.dirname, `${file}.yaml`), 'utf8')) as { spec: unknown }).spec

let folder: string
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-reports-'))
})
afterAll(() => {
  rmSync(folder, { recursive: true })
})

it('yields the prepared samples from one message per minute and road segment', async () => {
  const spec = DeviceProfileSpec.parse(readSpec('sensors/device-profile'))
  const { datasets } = withFiles({ namespace: 'city', name: 'traffic', spec }, folder)
  const [dataset] = datasets
  const { hostPath: path, ...part } = buildNodeDataset(
    dataset!,
    getModelDataConfig(EdgeModelSpec.parse(readSpec('manifests/edge-model'))),
    datasets,
  )
  collect(spec, path)

  const table = await readDataset(DatasetConfiguration.parse({ path, ...part }))
  const features = gatherInputs(table)
  const labels = table.labels
  const prepared = await readSamples(await openExample('traffic'), writeLog())
  expect(prepared.count).toBe(700)
  expect([...labels]).toEqual([...prepared.y])
  expect(features).toHaveLength(prepared.x.length)
  expect([...prepared.x].filter((value, at) => Math.abs(value - (features[at] ?? NaN)) > ROUNDING)).toEqual(
    [],
  )
})

function writeLog(): string {
  const rows = [...generateLog(DAY)].filter(({ district }) => district === DISTRICT).map(({ row }) => row)
  writeFileSync(join(folder, 'log.csv'), [HEADER, ...rows, ''].join('\n'))
  return join(folder, 'log.csv')
}

function collect({ sensors = [] }: DeviceProfileSpec, file: string): void {
  const { sensors: configured } = CollectionConfiguration.parse({
    sensors: sensors.map(({ maximumSize: _size, ...sensor }) => ({ ...sensor, maximumBytes: 2 ** 30 })),
  })
  const [sensor] = configured
  const rows: Row[] = []
  const intake = new Intake(sensor!, 'node', (row) => rows.push(row))
  let nowMs = BEGIN
  for (const { district, segment, timeMs, message } of generateReports(DAY, BEGIN)) {
    if (district !== DISTRICT) continue
    nowMs = timeMs
    const payload = Buffer.from(JSON.stringify(message))
    intake.take({ topic: `traffic/node/${segment}/minute`, payload, arrivedMs: nowMs })
  }
  intake.closeDueSteps(nowMs + HOUR_MS)
  mkdirSync(dirname(file), { recursive: true })
  const columns = sensor!.properties.map(({ name }) => name)
  const database = new SensorDatabase({
    file,
    columns,
    isStepped: true,
    retentionMs: Infinity,
    maximumBytes: 2 ** 30,
  })
  database.append(rows)
  database.close()
}
