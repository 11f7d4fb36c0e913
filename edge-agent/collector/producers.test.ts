// Tests the sensor settings in docs/guides/devices.md. The sample traffic is reconstructed from each system's docs and
// source code.
import { readFileSync } from 'node:fs'

import { expect, it } from 'vitest'

import { Intake } from './intake/intake.ts'
import type { Row } from './row.ts'
import { ARRIVED, toPayloadBytes, createRecordingReader, makeSensor } from './testing/sensors.ts'
import { rawSparkplugPayload, sparkplugPayload } from './testing/sparkplug.ts'
import { parseTopicTemplate } from './topic.ts'

const PAGE = readFileSync(new URL('../../docs/guides/devices.md', import.meta.url), 'utf8')
const MEASURED = ARRIVED - 7000
const ISO = new Date(MEASURED).toISOString()

const TABLE = PAGE.slice(PAGE.indexOf('## Other systems'))
  .split('\n')
  .filter((line) => /^\| \w/.test(line))
  .map((line) => line.split('|').map((cell) => cell.trim()))

function getDocumentedSettings(system: string) {
  const cells = TABLE.find(([, name]) => name === system) ?? []
  const [topic = '', device, timestamp, field] = cells.slice(3).map((cell) => /`(.+)`/.exec(cell)?.[1])
  return { topic, fields: { device, timestamp, properties: [{ name: 'temperature', field }] } }
}

/** Whether the topic matches the MQTT filter. */
function matches(filter: string, topic: string): boolean {
  const pattern = filter.replaceAll('.', '\\.').replaceAll('+', '[^/]*').replace('/#', '(/.*)?')
  return new RegExp(`^${pattern}$`).test(topic)
}

interface Traffic {
  readonly system: string
  /** Exactly one message contains the temperature 21.5. */
  readonly messages: [topic: string, payload: unknown][]
  readonly device: string
  /** Defaults to MEASURED. */
  readonly timeMs?: number
  /** Extra sensor settings, taken from the notes below the table in docs/guides/devices.md. */
  readonly fields?: object
  /** Expected skip reasons other than unrelatedMessage. */
  readonly skipped?: string[]
}

const metric = (name: string, tags: object, fields: object) => ({
  fields,
  name,
  timestamp: MEASURED / 1000,
  tags: { host: 'edge-a', ...tags },
})
const modbus = (type: string, fields: object) =>
  metric('modbus', { name: 'boiler', slave_id: '1', type }, fields)

const lorawan = (event: string, fields: object): [string, unknown] => [
  `application/17c82e96-be03-4f38-aef3-f83d48582d97/device/0101010101010101/${event}`,
  { time: ISO.replace('Z', '023242+00:00'), deviceInfo: { devEui: '0101010101010101', tags: {} }, ...fields },
]

const edgex = (
  ...readings: [resourceName: string, valueType: string, value: unknown][]
): [string, unknown] => {
  const common = { deviceName: 'Thermostat-01', profileName: 'Thermostat', origin: MEASURED * 1e6 }
  const listed = readings.map(([resourceName, valueType, value]) => ({
    ...common,
    resourceName,
    valueType,
    value,
  }))
  return ['edgex/export', { apiVersion: 'v3', ...common, sourceName: readings[0]?.[0], readings: listed }]
}

const greengrass = (id: string, operation: string, status: string, payload: object): [string, unknown] => [
  'modbus/adapter/response',
  { response: { status, device: 1, operation, payload }, id },
]

const HOME_ASSISTANT: Traffic['messages'] = [
  ['homeassistant/status', 'online'],
  ['homeassistant/sensor/kitchen_temperature/state', 'unavailable'],
  ['homeassistant/sensor/kitchen_temperature/state', '21.5'],
  ['homeassistant/sensor/kitchen_temperature/unit_of_measurement', '"°C"'],
  ['homeassistant/sensor/kitchen_temperature/last_updated', ISO],
  ['homeassistant/sensor/oven_power/state', '2300'],
  ['homeassistant/sensor/sun_next_dawn/state', ISO],
  ['homeassistant/binary_sensor/window/state', 'on'],
  ['homeassistant/climate/kitchen/state', 'heat'],
  ['homeassistant/person/guest/state', 'not_home'],
]

const TRAFFIC: Traffic[] = [
  {
    system: 'Telegraf: Modbus',
    messages: [
      ['telegraf/edge-a/modbus', modbus('coil', { pump: 1 })],
      [
        'telegraf/edge-a/modbus',
        { metrics: [modbus('coil', { pump: 1 }), modbus('holding_register', { temperature: 21.5 })] },
      ],
      ['telegraf/edge-a/disk', metric('disk', { name: 'sda' }, { temperature: 40 })],
    ],
    device: 'boiler',
  },
  {
    system: 'Telegraf: SNMP',
    messages: [
      ['telegraf/edge-a/snmp', metric('snmp', { source: '192.0.2.1' }, { temperature: 21.5, uptime: 9 })],
      ['telegraf/edge-a/snmp', metric('snmp', { source: '192.0.2.2' }, { uptime: 9 })],
      ['telegraf/edge-a/interface', metric('interface', { source: '192.0.2.1' }, { ifInOctets: 9 })],
    ],
    device: '192.0.2.1',
  },
  {
    system: 'Influx line protocol',
    messages: [
      [
        'telegraf/edge-a/modbus',
        `modbus,name=boiler\\ 1,type=coil pump=1i ${MEASURED}000000\n` +
          `modbus,name=boiler\\ 1,type=holding_register mode="auto",temperature=21.5 ${MEASURED}000000\n`,
      ],
      ['telegraf/edge-a/cpu', `cpu,cpu=cpu0 usage_idle=99 ${MEASURED}000000\n`],
    ],
    device: 'boiler 1',
  },
  {
    system: 'Sparkplug B',
    messages: [
      ['spBv1.0/STATE/scada', { online: true, timestamp: MEASURED }],
      ['spBv1.0/plant/NBIRTH/gw', sparkplugPayload([{ name: 'bdSeq', type: 'Int64', value: 0 }], { seq: 0 })],
      [
        'spBv1.0/plant/DBIRTH/gw/press',
        sparkplugPayload(
          [
            { name: 'Oil/Temperature', alias: 1, type: 'Float', value: null },
            { name: 'Oil/Pressure', alias: 2, type: 'Float', value: 6 },
          ],
          { seq: 1 },
        ),
      ],
      ['spBv1.0/plant/DCMD/gw/press', rawSparkplugPayload([{ alias: 1, floatValue: 80 }])],
      ['spBv1.0/plant/DDATA/gw/press', rawSparkplugPayload([{ alias: 2, floatValue: 7 }], { seq: 2 })],
      [
        'spBv1.0/plant/DDATA/gw/press',
        rawSparkplugPayload([{ alias: 1, floatValue: 21.5, timestamp: MEASURED }], { seq: 3 }),
      ],
      ['spBv1.0/plant/DDEATH/gw/press', sparkplugPayload([], { seq: 4 })],
      ['spBv1.0/plant/NDEATH/gw', sparkplugPayload([{ name: 'bdSeq', type: 'Int64', value: 0 }])],
    ],
    device: 'plant:gw:press',
    skipped: ['invalidValue'],
  },
  {
    system: 'SenML',
    messages: [
      [
        'senml/a',
        [
          { bn: 'urn:dev:ow:1:', bt: MEASURED / 1000, n: 'humidity', v: 63 },
          { n: 'temperature', u: 'Cel', v: 21.5 },
        ],
      ],
      [
        'senml/a',
        [
          { bn: 'urn:dev:ow:1:', n: 'humidity', u: '%RH', v: 64 },
          { n: 'label', vs: 'Machine room' },
        ],
      ],
    ],
    device: 'a',
  },
  {
    system: 'Tasmota',
    messages: [
      ['tele/cellar/LWT', 'Online'],
      ['tele/cellar/STATE', { Time: '2026-12-22T12:59:53', POWER: 'ON', Wifi: { RSSI: 100 } }],
      ['stat/cellar/POWER', 'ON'],
      [
        'tele/cellar/SENSOR',
        { Time: '2026-12-22T12:59:53', DS18B20: { Id: '0206', Temperature: 21.5 }, TempUnit: 'C' },
      ],
      ['tele/plug/SENSOR', { Time: '2026-12-22T12:59:53', ENERGY: { Total: 196.708, Power: 0 } }],
    ],
    fields: { timeZone: 'Europe/Berlin' },
    device: 'cellar',
  },
  {
    system: 'Zigbee2MQTT',
    messages: [
      ['zigbee2mqtt/bridge/state', 'online'],
      ['zigbee2mqtt/bridge/devices', [{ friendly_name: 'cellar', type: 'EndDevice' }]],
      ['zigbee2mqtt/bridge/logging', { level: 'info', message: 'started' }],
      ['zigbee2mqtt/cellar/availability', { state: 'online' }],
      ['zigbee2mqtt/cellar/get', { temperature: '' }],
      ['zigbee2mqtt/cellar', { battery: 91, last_seen: ISO, linkquality: 120, temperature: 21.5 }],
      ['zigbee2mqtt/plug', { last_seen: ISO, power: 12, state: 'ON' }],
      ['zigbee2mqtt/lights', { state: 'ON', brightness: 215 }],
    ],
    device: 'cellar',
  },
  {
    system: 'ChirpStack: LoRaWAN',
    messages: [
      lorawan('event/join', { devAddr: '00189440' }),
      lorawan('event/up', { fPort: 0 }),
      lorawan('event/up', { fPort: 1, data: 'qg==', object: { temperature: 21.5 }, rxInfo: [{ rssi: -36 }] }),
      lorawan('event/status', { margin: 6, batteryLevel: 75.5 }),
      lorawan('event/log', { level: 'ERROR', code: 'UPLINK_CODEC' }),
      lorawan('command/down', { fPort: 2, object: { temperature: 25 } }),
    ],
    device: '0101010101010101',
  },
  {
    system: 'EdgeX Foundry',
    messages: [
      edgex(['Humidity', 'Float32', '6.3e+01']),
      edgex(['Fan', 'Bool', 'true'], ['Temperature', 'Float32', '2.15e+01']),
      edgex(['Spectrum', 'Int8Array', '[1, 2]']),
      edgex(['Temperature', 'Float32', null]),
    ],
    device: 'Thermostat-01',
    skipped: ['invalidValue'],
  },
  {
    system: 'KubeEdge',
    messages: [
      ['plant/press/temperature', '21.5'],
      ['plant/press/pressure', '6'],
      ['plant/press/status', 'running'],
    ],
    device: 'press',
    timeMs: ARRIVED,
  },
  {
    system: 'Home Assistant',
    messages: HOME_ASSISTANT,
    device: 'edge-a',
    timeMs: ARRIVED,
    skipped: ['invalidValue'],
  },
  {
    system: 'Node-RED',
    messages: [
      ['plant/node-red', 'online'],
      ['plant/press', { temperature: 21.5, time: MEASURED }],
      ['plant/press', { alarm: true }],
    ],
    device: 'press',
  },
  {
    system: 'AWS IoT Greengrass',
    messages: [
      greengrass('pressure', 'ReadHoldingRegistersRequest', 'success', { function_code: 3, registers: [6] }),
      greengrass('temperature', 'ReadHoldingRegistersRequest', 'success', {
        function_code: 3,
        registers: [215, 30],
      }),
      greengrass('temperature', 'ReadHoldingRegistersRequest', 'fail', {
        function_code: 131,
        exception_code: 2,
      }),
      greengrass('pump', 'ReadCoilsRequest', 'success', { function_code: 1, bits: [1] }),
    ],
    fields: {
      properties: [{ ...getDocumentedSettings('AWS IoT Greengrass').fields.properties[0], scale: 0.1 }],
    },
    device: '1',
    timeMs: ARRIVED,
  },
  {
    system: 'Azure IoT Operations',
    messages: [
      ['azure-iot-operations/data/thermostat', { 'Tag 10': { SourceTimestamp: ISO, Value: 4557 } }],
      [
        'azure-iot-operations/data/thermostat',
        {
          temperature: { SourceTimestamp: ISO.replace('Z', '0435Z'), Value: 21.5 },
          'Tag 10': { SourceTimestamp: ISO, Value: 4558 },
        },
      ],
    ],
    device: 'thermostat',
  },
]

it('has sample traffic for every system in the documented table', () => {
  expect(TRAFFIC.map(({ system }) => system)).toEqual(TABLE.map(([, system]) => system))
})

it.each(TRAFFIC)('extracts only the temperature from $system traffic', (traffic) => {
  const { system, messages, device, timeMs = MEASURED, skipped = [] } = traffic
  const { topic, fields } = getDocumentedSettings(system)
  const { send, reasons, warning } = createRecordingReader({ ...fields, ...traffic.fields }, topic)
  const delivered = messages.filter(([to]) => matches(parseTopicTemplate(topic, 'edge-a').filter, to))
  expect(delivered.flatMap(([to, payload]) => send(to, payload))).toEqual([
    { device, timeMs, values: [21.5] },
  ])
  expect(reasons.filter((reason) => reason !== 'unrelatedMessage')).toEqual(skipped)
  expect(warning()).toBeUndefined()
})

it('combines several Home Assistant entities into one row', () => {
  const { topic, fields } = getDocumentedSettings('Home Assistant')
  const properties = [...fields.properties, { name: 'oven_power' }, { name: 'window' }]
  const sensor = makeSensor({ mqtt: { address: 'mqtt://127.0.0.1', topic }, properties, stepSeconds: 60 })
  const rows: Row[] = []
  const intake = new Intake(sensor, 'edge-a', (row) => rows.push(row))
  for (const [to, payload] of HOME_ASSISTANT.filter(([to]) =>
    matches(parseTopicTemplate(topic, 'edge-a').filter, to),
  ))
    intake.take({ topic: to, payload: toPayloadBytes(payload), arrivedMs: ARRIVED })
  intake.closeDueSteps(ARRIVED + 600_000)
  expect(rows).toMatchObject([{ device: 'edge-a', timeMs: ARRIVED, values: [21.5, 2300, 1] }])
})
