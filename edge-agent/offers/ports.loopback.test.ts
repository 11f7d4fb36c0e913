import { createSocket, type RemoteInfo } from 'node:dgram'
import { once } from 'node:events'

import { pino } from 'pino'
import { expect, it } from 'vitest'

import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { OfferPorts } from './ports.ts'

/** An empty confirmable message, which a server answers with a reset. */
const PING = Uint8Array.of(0x40, 0, 0, 1)

it.each([
  { name: "the node's address, which it announces", nodeAddress: '127.0.0.2', reached: '127.0.0.2' },
  {
    name: "any address if the node's is not local, as in a pod",
    nodeAddress: '192.0.2.1',
    reached: '127.0.0.1',
  },
])('responds to CoAP from $name', async ({ nodeAddress, reached }) => {
  const coapPort = await findStablePort()
  const options = { nodeAddress, find: () => undefined, log: pino({ enabled: false }) }
  const ports = new OfferPorts({ coapPort, models: [] }, options)
  using cleanup = new DisposableStack()
  cleanup.defer(() => ports.close())
  await ports.openMissing()
  await using client = createSocket('udp4')
  await once(client.bind(0, '127.0.0.1'), 'listening')
  client.send(PING, coapPort, reached)
  const [, sender] = (await once(client, 'message')) as [Buffer, RemoteInfo]
  expect([sender.address, ports.problem]).toEqual([reached, undefined])
})
