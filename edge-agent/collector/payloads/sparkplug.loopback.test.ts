// Runs a collector process against Mosquitto and an edge node whose messages are encoded by Eclipse Tahu.
import { decodePayload } from 'sparkplug-payload/lib/sparkplugbpayload.js'
import { afterEach, beforeEach, expect, it } from 'vitest'

import { readReadings } from '../../testing/collector-process.ts'
import { COUNTER, CollectorFixture } from '../../testing/collector-fixture.ts'
import { rawSparkplugPayload, sparkplugPayload } from '../testing/sparkplug.ts'

let stage: CollectorFixture
beforeEach(async () => {
  stage = await CollectorFixture.create()
})
afterEach(async () => {
  await stage.dispose()
})

it('requests a rebirth if it missed the birth message, and then stores metrics sent by alias', async () => {
  const { device: edgeNode, broker, folder } = stage
  const publish = (topic: string, payload: Uint8Array) => {
    edgeNode.publish(`spBv1.0/plant/${topic}`, Buffer.from(payload))
  }
  edgeNode.on('message', (_topic, payload) => {
    const { metrics } = decodePayload(payload)
    if (!metrics?.some(({ name, value }) => name === 'Node Control/Rebirth' && value === true)) return
    publish('NBIRTH/gw', sparkplugPayload([{ name: 'bdSeq', type: 'Int64', value: 0 }]))
    publish('DBIRTH/gw/press', sparkplugPayload([{ name: 'count', alias: 5, type: 'Int16', value: 1 }]))
  })
  await edgeNode.subscribeAsync('spBv1.0/plant/NCMD/gw')
  const mqtt = { address: `mqtt://127.0.0.1:${broker.port}`, topic: 'spBv1.0/plant/#' }
  await stage.startCollector({ ...COUNTER, name: 'sparkplug', mqtt, device: 'sparkplugId' })

  await expect
    .poll(() => {
      publish('DDATA/gw/press', rawSparkplugPayload([{ alias: 5, intValue: 2 ** 16 - 7 }]))
      return readReadings(folder, 'sparkplug').slice(0, 2)
    })
    .toMatchObject([
      { device: 'plant:gw:press', count: 1 },
      { device: 'plant:gw:press', count: -7 },
    ])
})
