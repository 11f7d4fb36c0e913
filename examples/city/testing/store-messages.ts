/* Stores messages with the collector's intake and databases, as configured by the example's DeviceProfile. */
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

import { parse } from 'yaml'

import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { getSensorFile } from '#crds/device-profile/readings.ts'
import { CollectionConfiguration } from '#edge-agent/collector/configuration.ts'
import { Intake } from '#edge-agent/collector/intake/intake.ts'
import type { Row } from '#edge-agent/collector/row.ts'
import { SensorDatabase } from '#edge-agent/collector/store/database.ts'

import type { Message } from '../messages.ts'

const MAXIMUM_BYTES = 2 ** 30

export function readSpec(manifest: string): unknown {
  const text = readFileSync(join(import.meta.dirname, `../manifests/${manifest}.yaml`), 'utf8')
  return (parse(text) as { spec: unknown }).spec
}

/** Writes `<sensor>.sqlite` into the folder. Throws if the collector would drop a reading. */
export function storeMessages(
  messages: readonly Message[],
  { node, folder, nowMs }: { node: string; folder: string; nowMs: number },
): void {
  const { sensors = [] } = DeviceProfileSpec.parse(readSpec('device-profile'))
  const configuration = CollectionConfiguration.parse({
    sensors: sensors.map(({ maximumSize: _size, ...sensor }) => ({ ...sensor, maximumBytes: MAXIMUM_BYTES })),
  })
  mkdirSync(folder, { recursive: true })
  for (const sensor of configuration.sensors) {
    const rows: Row[] = []
    const intake = new Intake(sensor, node, (row) => rows.push(row))
    for (const { topic, payload } of messages)
      if (topic.startsWith(`city/${node}/${sensor.name}/`))
        intake.take({ topic, payload: Buffer.from(payload), arrivedMs: nowMs })
    if (Object.keys(intake.skipped).length > 0)
      throw new Error(`sensor ${sensor.name} dropped readings: ${JSON.stringify(intake.skipped)}`)
    const database = new SensorDatabase({
      file: join(folder, getSensorFile(sensor.name)),
      columns: sensor.properties.map(({ name }) => name),
      isStepped: false,
      retentionMs: Infinity,
      maximumBytes: MAXIMUM_BYTES,
    })
    database.append(rows)
    database.close()
  }
}
