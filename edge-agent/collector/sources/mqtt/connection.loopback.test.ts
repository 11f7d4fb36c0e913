// Tests MqttConnection against a real broker, including broker restarts.
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer as createWebServer } from 'node:http'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { connectAsync } from 'mqtt'
import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { type BrokerOptions, Mosquitto } from '#e2e/broker/mosquitto.ts'
import { CertificateAuthority } from '#e2e/cluster/certificates.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'

import { SensorState } from '../../store/state.ts'
import { MqttConnection, type MqttOptions } from './connection.ts'
import { Receipts } from './receipts.ts'
import { MqttSession } from './session.ts'
import type { ReceivedMessage } from '../source.ts'

const log = pino({ level: 'silent' })

let folder: string
let controller: AbortController
let broker: Mosquitto | undefined
let received: string[]
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'secret-'))
  controller = new AbortController()
  broker = undefined
  received = []
})
afterEach(async () => {
  controller.abort()
  await broker?.remove()
  await rm(folder, { recursive: true })
})

async function startBroker(options: BrokerOptions = {}): Promise<Mosquitto> {
  broker = await Mosquitto.start(options)
  return broker
}

function connectTo(port: number, more: Partial<MqttOptions> = {}): MqttConnection {
  const take = ({ topic, payload }: ReceivedMessage) =>
    received.push(`${topic} ${Buffer.from(payload).toString()}`)
  const name = { address: `mqtt://127.0.0.1:${port}`, clientId: 'collector' }
  const connection = new MqttConnection({
    ...name,
    subscription: {
      filter: 'plant/+',
      wantsRetained: false,
      expirySeconds: 60,
      now: Date.now,
      session: new MqttSession(new SensorState(), name, 'plant/+'),
      receipts: new Receipts(new SensorState(), 2 ** 30),
      sink: { take, skip: () => {} },
      persist: async () => {},
    },
    log,
    random: Math.random,
    ...more,
  })
  connection.run(controller.signal).catch(() => {})
  return connection
}

/** Publishes until the message is received, which is the only sign that the subscription is active. */
async function expectRoundTrip(connection: MqttConnection, text: string): Promise<void> {
  await expect
    .poll(async () => {
      await connection.publish('plant/a', text).catch(() => {})
      return received.at(-1)
    })
    .toBe(`plant/a ${text}`)
}

async function writeSecret(keys: Record<string, string>): Promise<void> {
  await mkdir(folder, { recursive: true })
  for (const [key, text] of Object.entries(keys)) await writeFile(join(folder, key), text)
}

it('reports a broker outage, and receives messages again after the broker restarts', async () => {
  const { port } = await startBroker()
  const connection = connectTo(port)
  await expectRoundTrip(connection, 'one')
  await broker?.kill()
  await expect
    .poll(() => connection.problem)
    .toMatchObject({
      reason: 'SourceUnreachable',
      message: expect.stringContaining(`mqtt://127.0.0.1:${port}: `) as string,
    })
  await expect(connection.publish('plant/a', 'lost')).rejects.toThrow(`127.0.0.1:${port}`)
  await broker?.launch()
  await expectRoundTrip(connection, 'two')
  expect(connection.problem).toBeUndefined()
})

it("authenticates with the Secret's current contents over verified TLS", async () => {
  const authority = await CertificateAuthority.create('authority of the plant')
  const server = await authority.server('broker', { dns: [], addresses: ['127.0.0.1'] })
  const client = await authority.user('collector', [])
  const tls = { ...server, clientAuthority: authority.certificate }
  const { port } = await startBroker({ tls, user: { name: 'edge', password: 'good' } })
  const connection = connectTo(port, { address: `mqtts://127.0.0.1:${port}`, secretFolder: folder })
  const message = async () => connection.problem?.message
  await expect.poll(message).toContain('its Secret is missing')
  await writeSecret({
    username: 'edge\n',
    password: 'bad\n',
    'tls.crt': client.certificate,
    'tls.key': client.key,
  })
  await expect.poll(message).toContain('certificate')
  await writeSecret({ 'ca.crt': authority.certificate })
  await expect.poll(message).toMatch(/not authorized/i)
  await writeSecret({ password: 'good\n' })
  await expectRoundTrip(connection, 'one')
})

it('replaces a working connection when the Secret is edited', async () => {
  const { port } = await startBroker({ user: { name: 'edge', password: 'good' } })
  await writeSecret({ username: 'edge', password: 'good' })
  const connection = connectTo(port, { secretFolder: folder, secretIntervalMs: 5 })
  await expectRoundTrip(connection, 'one')
  await writeSecret({ password: 'bad' })
  await expect.poll(() => connection.problem?.message).toMatch(/not authorized/i)
  await writeSecret({ password: 'good' })
  await expectRoundTrip(connection, 'two')
})

it('retries a connection that failed because of invalid certificates in the Secret', async () => {
  const authority = await CertificateAuthority.create('authority of the plant')
  const server = await authority.server('broker', { dns: [], addresses: ['127.0.0.1'] })
  const { port } = await startBroker({ tls: server })
  const wrong = '-----BEGIN CERTIFICATE-----\nbm9uZQ==\n-----END CERTIFICATE-----\n'
  await writeSecret({ 'ca.crt': wrong, 'tls.crt': wrong, 'tls.key': 'none' })
  const connection = connectTo(port, { address: `mqtts://127.0.0.1:${port}`, secretFolder: folder })
  await expect.poll(() => connection.problem?.reason).toBe('SourceUnreachable')
  for (const key of ['tls.crt', 'tls.key']) await rm(join(folder, key))
  await writeSecret({ 'ca.crt': authority.certificate })
  await expectRoundTrip(connection, 'one')
})

it('ignores retained messages by default', async () => {
  const { port } = await startBroker()
  const device = await connectAsync(`mqtt://127.0.0.1:${port}`)
  await device.publishAsync('plant/a', 'old', { qos: 1, retain: true })
  await device.endAsync()
  await expectRoundTrip(connectTo(port), 'new')
  expect(new Set(received)).toEqual(new Set(['plant/a new']))
})

it.each(['ws', 'wss'])('connects over %s with a path', async (scheme) => {
  const authority = await CertificateAuthority.create('authority of the plant')
  const server = await authority.server('broker', { dns: [], addresses: ['127.0.0.1'] })
  const webSocketPort = await findStablePort()
  await startBroker({ webSocketPort, ...(scheme === 'wss' && { tls: server }) })
  await writeSecret({ 'ca.crt': authority.certificate })
  const address = `${scheme}://127.0.0.1:${webSocketPort}/mqtt`
  await expectRoundTrip(connectTo(webSocketPort, { address, secretFolder: folder }), 'one')
})

it('reports the HTTP status of a server that has no WebSocket endpoint at the path', async () => {
  const paths: (string | undefined)[] = []
  const server = createWebServer((request, response) => {
    paths.push(request.url)
    response.writeHead(404).end()
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as { port: number }
  const connection = connectTo(port, { address: `ws://127.0.0.1:${port}/a/b` })
  await expect.poll(() => connection.problem?.message).toContain('404')
  expect(paths[0]).toBe('/a/b')
  server.close()
})

it('publishes and subscribes with a broker whose Maximum QoS is 0', async () => {
  const { port } = await startBroker({ settings: ['max_qos 0'] })
  await expectRoundTrip(connectTo(port), 'one')
})

it('publishes with a message expiry interval', async () => {
  const { port } = await startBroker()
  const connection = connectTo(port)
  await expectRoundTrip(connection, 'one')
  const device = await connectAsync(`mqtt://127.0.0.1:${port}`, { protocolVersion: 5 })
  const expiries: (number | undefined)[] = []
  device.on('message', (_topic, _payload, { properties }) => expiries.push(properties?.messageExpiryInterval))
  await device.subscribeAsync('set', { qos: 1 })
  await connection.publish('set', 'ON', { expirySeconds: 3600 })
  await expect.poll(() => expiries[0]).toBeGreaterThan(3000)
  await device.endAsync()
})

describe('a broker that supports only MQTT 3.1.1', () => {
  it.each([
    { name: 'rejects the protocol version', answer: Uint8Array.of(0x20, 2, 0, 1) },
    { name: 'closes the connection', answer: new Uint8Array() },
  ])('is contacted again with MQTT 3.1.1 when it $name', async ({ answer }) => {
    const versions: (number | undefined)[] = []
    const server = createServer((socket) => {
      socket.once('data', (data: Buffer) => {
        // The protocol version follows the protocol name.
        versions.push(data.at(8))
        socket.end(answer)
      })
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const { port } = server.address() as { port: number }
    connectTo(port)
    await expect.poll(() => versions.slice(0, 2)).toEqual([5, 4])
    server.close()
  })
})
