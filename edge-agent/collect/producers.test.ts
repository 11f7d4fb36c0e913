// Messages as other systems send them, read by the sensors that docs/devices.md recommends.
import { readFileSync } from 'node:fs'

import { expect, it } from 'vitest'

import { judge } from '#crds/judge/judge.ts'
import { readManifests } from '#crds/judge/read.ts'

import { Intake } from './intake.ts'
import type { Row } from './row.ts'
import { sensorOf } from './testing/sensors.ts'

const PAGE = readFileSync(new URL('../../docs/devices.md', import.meta.url), 'utf8')
const ARRIVED = Date.UTC(2026, 11, 22, 12, 0, 7)
const MEASURED = Date.UTC(2026, 11, 22, 12)

/** What the page says of a system: a line of its table. */
function sensorFor(system: string): ReturnType<typeof sensorOf> {
  const line = PAGE.split('\n').find((text) => text.startsWith(`| ${system}`)) ?? ''
  const cells = line.split('|').map((cell) => /`(.+)`/.exec(cell)?.[1])
  const [topic, device, timestamp, field] = cells.slice(3)
  return sensorOf({
    mqtt: { address: 'mqtt://127.0.0.1', topic },
    ...(device !== undefined && { device }),
    ...(timestamp !== undefined && { timestamp }),
    properties: [{ name: 'temperature', ...(field !== undefined && { field }) }],
  })
}

interface Recording {
  readonly system: string
  readonly topic: string
  readonly payload: unknown
  readonly device: string
  /** When it arrives, unless given. */
  readonly timeMs?: number
}

const RECORDINGS: Recording[] = [
  {
    system: 'Telegraf',
    topic: 'telegraf/edge-a/modbus',
    payload: {
      fields: { humidity: 40, temperature: 21.5 },
      name: 'modbus',
      tags: { host: 'edge-a', name: 'boiler', slave_id: '1', type: 'holding_register' },
      timestamp: MEASURED / 1000,
    },
    device: 'boiler',
    timeMs: MEASURED,
  },
  {
    system: 'Zigbee2MQTT',
    topic: 'zigbee2mqtt/cellar',
    payload: { battery: 91, last_seen: '2026-12-22T12:00:00.000Z', linkquality: 120, temperature: 21.5 },
    device: 'cellar',
    timeMs: MEASURED,
  },
  {
    system: 'ChirpStack',
    topic: 'application/17c82e96-be03-4f38-aef3-f83d48582d97/device/0101010101010101/event/up',
    payload: {
      deduplicationId: '3ac7e3c4-4401-4b8d-9386-a5c902f9202d',
      time: '2026-12-22T12:00:00.000023242+00:00',
      deviceInfo: { deviceName: 'Field 7', devEui: '0101010101010101', tags: {} },
      fPort: 1,
      data: 'qg==',
      object: { temperature: 21.5 },
      rxInfo: [{ gatewayId: '0016c001f153a14c', rssi: -36, snr: 10.5 }],
    },
    device: '0101010101010101',
    timeMs: MEASURED,
  },
  {
    system: 'EdgeX Foundry',
    topic: 'edgex/export',
    payload: {
      apiVersion: 'v3',
      id: '6d8b6c5e-6a3c-4a58-8c0b-2f6d8f1f1a11',
      deviceName: 'Thermostat-01',
      profileName: 'Thermostat',
      sourceName: 'Temperature',
      origin: MEASURED * 1e6,
      readings: [{ resourceName: 'Temperature', valueType: 'Float64', value: '2.15e+01' }],
    },
    device: 'Thermostat-01',
    timeMs: MEASURED,
  },
  { system: 'KubeEdge', topic: 'plant/press/temperature', payload: '21.5', device: 'press' },
  {
    system: 'Home Assistant',
    topic: 'homeassistant/sensor/kitchen_temperature/state',
    payload: '21.5',
    device: 'kitchen_temperature',
  },
  {
    system: 'Node-RED',
    topic: 'plant/press',
    payload: { temperature: 21.5, time: MEASURED },
    device: 'press',
    timeMs: MEASURED,
  },
  {
    system: 'AWS IoT Greengrass',
    topic: 'modbus/adapter/response',
    payload: {
      response: {
        status: 'success',
        device: 1,
        operation: 'ReadHoldingRegistersRequest',
        payload: { function_code: 3, registers: [21.5, 30] },
      },
      id: 'TestRequest',
    },
    device: '1',
  },
  {
    system: 'Azure IoT Operations',
    topic: 'azure-iot-operations/data/thermostat',
    payload: {
      temperature: { SourceTimestamp: '2026-12-22T12:00:00.0008435Z', Value: 21.5 },
      'Tag 10': { SourceTimestamp: '2026-12-22T12:00:00.0008869Z', Value: 4558 },
    },
    device: 'thermostat',
    timeMs: MEASURED + 1,
  },
]

it.each(RECORDINGS)('reads what $system sends', ({ system, topic, payload, device, timeMs = ARRIVED }) => {
  const rows: Row[] = []
  const intake = new Intake(sensorFor(system), 'edge-a', (row) => rows.push(row))
  const text = typeof payload === 'string' ? payload : JSON.stringify(payload)
  intake.take({ topic, payload: Buffer.from(text), arrivedMs: ARRIVED })
  expect(rows).toEqual([{ sensor: 'segments', device, timeMs, values: [21.5] }])
})

it('recommends manifests that the API server takes', () => {
  const [example = ''] = /(?<=```yaml\n)apiVersion.+?(?=```)/s.exec(PAGE) ?? []
  const manifests = readManifests(Buffer.from(example))
  expect(manifests.map(({ kind }) => kind)).toEqual(['DeviceProfile', 'EdgeModel'])
  expect(manifests.flatMap((manifest) => judge(manifest).refusals)).toEqual([])
})
