import { expect, it } from 'vitest'
import { restrictConfiguration, type Connect } from './connections.ts'

const BROKER = 'mqtt://127.0.0.1:1'
const real = { address: 'mqtts://broker.example', secret: 'login', clientId: 'gateway-{node}' }
const opcua = { address: 'opc.tcp://plc.example', secret: 'plc' }
const CONFIGURATION = {
  sensors: [
    { name: 'roads', mqtt: { ...real, topic: '$share/nodes/roads/{device}' } },
    { name: 'press', opcua },
    { name: 'gate', camera: { address: 'http://camera.example' } },
  ],
  actuators: [
    { name: 'signals', sensor: 'roads', mqtt: { ...real, topic: 'signals' } },
    { name: 'barrier', sensor: 'roads', opcua },
    { name: 'lamp', sensor: 'press', mqtt: { ...real, topic: 'lamp' } },
  ],
  reporting: { reports: [{ sensor: 'roads', actuators: ['signals', 'barrier'] }, { sensor: 'gate' }] },
  offers: { models: [{ mqtt: real }] },
}

const restrict = (connect: Connect, configuration: object = CONFIGURATION): unknown =>
  JSON.parse(restrictConfiguration(JSON.stringify(configuration), { connect, broker: BROKER }) ?? 'null')

it('leaves no real address, Secret or client id without consent', () => {
  expect(restrict('none')).toEqual({
    sensors: [{ name: 'roads', mqtt: { address: BROKER, topic: 'roads/{device}' } }],
    actuators: [{ name: 'signals', sensor: 'roads', mqtt: { address: BROKER, topic: 'signals' } }],
    reporting: { reports: [{ sensor: 'roads', actuators: ['signals'] }] },
  })
})

it("reads real sensors without commands, and without the real nodes' sessions or messages", () => {
  const mqtt = { address: real.address, secret: 'login', topic: 'roads/{device}', sessionExpirySeconds: 0 }
  expect(restrict('sensors')).toEqual({
    sensors: [{ name: 'roads', requestRebirth: false, mqtt }, ...CONFIGURATION.sensors.slice(1)],
    actuators: [
      { name: 'signals', sensor: 'roads', mqtt: { address: BROKER, topic: 'signals' } },
      { name: 'lamp', sensor: 'press', mqtt: { address: BROKER, topic: 'lamp' } },
    ],
    reporting: { reports: [{ sensor: 'roads', actuators: ['signals'] }, { sensor: 'gate' }] },
  })
})

it('leaves rebirth requests to the manifest with --rebirth, and still drives no real actuator', () => {
  const sensors = [...CONFIGURATION.sensors, { name: 'quiet', requestRebirth: false, mqtt: { topic: 't' } }]
  const options = { connect: 'sensors', rebirth: true, broker: BROKER } as const
  const json = restrictConfiguration(JSON.stringify({ ...CONFIGURATION, sensors }), options) ?? ''
  expect(json.match(/"\w+","requestRebirth":false/g)).toEqual(['"quiet","requestRebirth":false'])
  expect(JSON.parse(json)).toMatchObject({
    actuators: [{ mqtt: { address: BROKER } }, { mqtt: { address: BROKER } }],
  })
})

it('drives real actuators only with all', () => {
  const all = restrict('all')
  const mqtt = { address: real.address }
  expect(all).toMatchObject({
    actuators: [{ mqtt }, { opcua }, { mqtt }],
    reporting: CONFIGURATION.reporting,
  })
  expect(JSON.stringify(all)).not.toMatch(/clientId|offers/)
})

it('needs no collector if no sensor is left', () => {
  expect(restrict('none', { ...CONFIGURATION, sensors: CONFIGURATION.sensors.slice(1) })).toBeNull()
})
