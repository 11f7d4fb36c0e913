import { createSocket } from 'node:dgram'
import { once } from 'node:events'

import { createServer } from 'coap'
import { connectAsync } from 'mqtt'
import { expect, it } from 'vitest'

import { Mosquitto } from '#e2e/broker/mosquitto.ts'

import { runBridge } from './bridge.ts'

it('publishes a CoAP resource to MQTT and writes MQTT commands to that resource', async () => {
  const broker = await Mosquitto.start()
  let value = '7.5'
  const device = createServer((request, response) => {
    if (request.method === 'PUT') value = request.payload.toString()
    response.end(value)
  })
  const socket = createSocket('udp4').bind(0, '127.0.0.1')
  await once(socket, 'listening')
  device.listen(socket)
  const received: string[] = []
  const address = `mqtt://127.0.0.1:${broker.port}`
  const client = await connectAsync(address)
  client.on('message', (topic, payload) => received.push(`${topic} ${payload.toString()}`))
  await client.subscribeAsync('coap/+')
  const shutdown = new AbortController()
  const resources = new Map([['valve', new URL(`coap://127.0.0.1:${socket.address().port}/valve`)]])
  const bridge = runBridge({ broker: address, resources, intervalMs: 50, signal: shutdown.signal })
  await expect.poll(() => received.at(-1)).toBe('coap/valve 7.5')
  await client.publishAsync('coap/valve/set', '3', { qos: 1 })
  await expect.poll(() => received.at(-1)).toBe('coap/valve 3')
  shutdown.abort()
  await bridge
  await client.endAsync()
  device.close()
  socket.close()
  await broker.remove()
})
