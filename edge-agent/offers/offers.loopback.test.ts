// A collector process between the agent's real routes, Mosquitto and libcoap's client.
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { connectAsync } from 'mqtt'
import { pino } from 'pino'
import { afterAll, beforeAll, expect, it } from 'vitest'

import { run } from '#build/common/run.ts'
import { ensureUnpackedPackage } from '#build/common/unpack-package.ts'
import { Mosquitto } from '#e2e/broker/mosquitto.ts'
import type { CollectorReport } from '#federation/wire/generated/tributary.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { TestHub } from '#federation/wire/testing/test-hub.ts'
import { computeDigest, digestHex } from '#util/digest.ts'

import { createInferenceApi } from '../model-server/http/api.ts'
import { BearerTokens } from '../model-server/http/bearer-tokens.ts'
import { openPort, type Port } from '../model-server/http/listener.ts'
import { Catalog } from '../model-server/install/catalog.ts'
import { AgentMetrics } from '../model-server/monitoring/metrics.ts'
import { NO_RUNTIME } from '../model-server/runtime/no-runtime.ts'
import { ModelStore } from '../model-server/store/store.ts'
import { TfliteFiles } from '../model-server/store/tflite-files.ts'
import { startCollector } from '../testing/collector-process.ts'
import type { EdgeProcess } from '../testing/edge-process.ts'
import { KEYS, publish, type Published } from '../testing/published-models.ts'
import { publishTflite } from '../testing/tflite-versions.ts'

const WAIT = { timeout: 90_000 }
const MODEL = { namespace: 'city', name: 'traffic' }
const first = randomBytes(5000)
const second = randomBytes(37_000)
const catalog = new Catalog()
const allowed = ['city/other', 'town/*']
const reports: CollectorReport[] = []
const occupant = createServer()

let dir: string
let store: ModelStore
let agent: Port
let broker: Mosquitto
let hub: TestHub
let collector: EdgeProcess
let ports: { coapPort: number; httpPort: number }
let libcoap: string

async function startAgent(): Promise<Port> {
  const log = pino({ level: 'silent' })
  await mkdir(join(dir, 'secrets/access'), { recursive: true })
  await writeFile(join(dir, 'secrets/access/inference'), 'secret\n')
  const app = createInferenceApi({
    catalog,
    metrics: new AgentMetrics(catalog),
    softwareVersion: '',
    maximumBodyBytes: 1,
    started: () => true,
    tokens: await BearerTokens.open(join(dir, 'secrets/access'), log),
    tfliteDownloads: { allowed, files: new TfliteFiles({ store, keys: [KEYS.publicKey] }) },
  })
  return await openPort(app, { host: '127.0.0.1', port: 0, maximumConnections: 9, onEvicted: () => {}, log })
}

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'offers-'))
  store = new ModelStore(join(dir, 'models'))
  ;[agent, broker, libcoap] = await Promise.all([
    startAgent(),
    Mosquitto.start(),
    ensureUnpackedPackage('libcoap3-bin'),
  ])
  hub = await TestHub.start({
    collection: {
      report: (stream) => {
        stream.on('data', (report: CollectorReport) => reports.push(report)).on('error', () => {})
      },
    },
  })
  ports = { coapPort: await findStablePort(), httpPort: await findStablePort() }
  await once(occupant.listen(ports.httpPort, '127.0.0.1'), 'listening')
  await serve(publishTflite(1, first))
  const mqtt = { address: `mqtt://127.0.0.1:${broker.port}`, topic: 'models/{node}' }
  collector = await startCollector(dir, {
    hub: hub.endpoint,
    sensors: [],
    agentPort: agent.number,
    agent: { secret: 'access', tls: false },
    offers: { ...ports, address: '127.0.0.1', models: [{ ...MODEL, mqtt }] },
  })
}, 300_000)

afterAll(async () => {
  await collector.kill('SIGKILL')
  await broker.remove()
  await agent.close()
  await rm(dir, { recursive: true })
})

async function serve({ manifest, envelope, model }: Published): Promise<void> {
  await writeFile(join(dir, 'download'), model)
  await store.stage(manifest, envelope, join(dir, 'download'))
  await store.activate(manifest, envelope)
  catalog.activate({ manifest, manifestDigest: computeDigest(envelope), thread: NO_RUNTIME })
}

/** Returns what a device that connects now receives. A retained message arrives before the test's own. */
async function readRetained(): Promise<{ version: number } | undefined> {
  const client = await connectAsync(`mqtt://127.0.0.1:${broker.port}`, { reconnectPeriod: 0 })
  const { promise, resolve } = Promise.withResolvers<string>()
  client.on('message', (topic, payload, { retain }) => {
    if (retain || topic === 'end') resolve(payload.toString())
  })
  await client.subscribeAsync(['models/edge-a', 'end'])
  await client.publishAsync('end', '')
  const text = await promise
  await client.endAsync()
  return text === '' ? undefined : (JSON.parse(text) as { version: number })
}

async function expectAnnounced(version: number | undefined): Promise<void> {
  await expect.poll(async () => (await readRetained())?.version, WAIT).toBe(version)
}

async function expectLogged(text: string): Promise<void> {
  await expect.poll(() => collector.log(), WAIT).toContain(text)
}

const toPath = (bytes: Uint8Array) => `sha256/${digestHex(computeDigest(bytes))}`
const getByHttp = async (bytes: Uint8Array, headers = {}) =>
  await fetch(`http://127.0.0.1:${ports.httpPort}/${toPath(bytes)}`, { headers })

async function getByCoap(bytes: Uint8Array, blockBytes: number): Promise<Buffer> {
  const [architecture = ''] = (await readdir(join(libcoap, 'usr/lib')).catch(() => [])).filter((name) =>
    name.includes('linux'),
  )
  const output = join(dir, `coap-${blockBytes}`)
  const url = `coap://127.0.0.1:${ports.coapPort}/${toPath(bytes)}`
  await run(join(libcoap, 'usr/bin/coap-client-notls'), ['-b', String(blockBytes), '-o', output, url], {
    environment: { LD_LIBRARY_PATH: join(libcoap, 'usr/lib', architecture) },
  })
  return await readFile(output)
}

it('offers nothing until the agent lists the model, and reports why', async () => {
  const problem = {
    problemReason: 'DownloadsNotAllowed',
    problemMessage: expect.stringContaining('add city/traffic') as string,
  }
  await expect
    .poll(() => reports.at(-1)?.offers?.models, WAIT)
    .toEqual([{ name: 'traffic', version: 0, ...problem }])
  expect(await readRetained()).toBeUndefined()
  expect((await fetch(`http://127.0.0.1:${agent.number}/v2/models/traffic/tflite/manifest`)).status).toBe(401)
  // The remaining tests run without the cloud.
  hub.close()
})

it('announces only the open port, and the other once it is free', async () => {
  allowed.push('city/*')
  await expectLogged('PortUnavailable')
  const urls = [`coap://127.0.0.1:${ports.coapPort}/sha256/`, `http://127.0.0.1:${ports.httpPort}/sha256/`]
  await expect.poll(readRetained, WAIT).toMatchObject({ urls: urls.slice(0, 1) })
  occupant.close()
  const { envelope, manifest } = publishTflite(1, first)
  await expect.poll(readRetained, WAIT).toEqual({
    formatVersion: 1,
    ...MODEL,
    version: 1,
    tflite: manifest.tflite,
    urls,
    manifest: { digest: computeDigest(envelope), size: envelope.length },
  })
})

it('transfers the current version to libcoap and by HTTP ranges, and no longer the last', async () => {
  const { envelope } = publishTflite(2, second)
  await serve(publishTflite(2, second))
  await expectAnnounced(2)
  for (const blockBytes of [64, 1024]) expect((await getByCoap(second, blockBytes)).equals(second)).toBe(true)
  expect(await getByCoap(envelope, 16)).toEqual(envelope)
  const rest = await getByHttp(second, { Range: 'bytes=36000-' })
  expect(Buffer.from(await rest.arrayBuffer())).toEqual(second.subarray(36_000))
  expect((await getByHttp(first)).status).toBe(404)
})

it('follows a rollback, and announces again after the broker has lost the message', async () => {
  await serve(publishTflite(1, first))
  await expectAnnounced(1)
  await broker.kill()
  await expectLogged('SourceUnreachable')
  await broker.launch()
  await expectAnnounced(1)
})

it('does not offer a file that lacks the signed digest', async () => {
  await serve(
    publishTflite(3, second, {
      signed: { tflite: { digest: computeDigest(Buffer.alloc(1)), size: second.length } },
    }),
  )
  await expectLogged('but its manifest declares')
  expect((await readRetained())?.version).toBe(1)
})

it.each([
  ['a version without the form', 'NoTfliteForm', async () => await serve(publish({ version: 4 }))],
  ['a removed model', 'ModelNotServed', () => catalog.remove(MODEL)],
])('withdraws the offer for %s', async (_, reason, change) => {
  await serve(publishTflite(2, second))
  await expectAnnounced(2)
  await change()
  await expectAnnounced(undefined)
  await expectLogged(reason)
  expect((await getByHttp(second)).status).toBe(404)
})

it('leaves no announcement behind when the collector is killed', async () => {
  await serve(publishTflite(2, second))
  await expectAnnounced(2)
  await collector.kill('SIGKILL')
  await expectAnnounced(undefined)
})
