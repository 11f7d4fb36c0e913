// Tests OPC UA sensors and actuators against a real server, including server restarts.
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest'

import { RecordingSink, makeOpcUaSensor } from '../../testing/opcua-sensor.ts'
import { Plc } from '../../testing/plc.ts'
import { OpcUaConnections } from './opcua.ts'
import { watchSensor } from './sensor.ts'
import type { OpcUaSettings } from './settings.ts'
import { createOpcUaTarget } from './target.ts'
import type { Source } from '../source.ts'

const SPEED = 'ns=1;s=Line.Speed'
const VALVE = 'ns=1;s=Line.Valve'

let folder: string
let plc: Plc
let controller: AbortController
let sink: RecordingSink
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'plc-'))
  plc = await Plc.start(folder)
})
beforeEach(async () => {
  controller = new AbortController()
  sink = new RecordingSink()
  await writeSecret({
    username: 'edge',
    password: 'good',
    'ca.crt': await readFile(plc.certificateFile, 'utf8'),
  })
})
afterEach(() => {
  controller.abort()
})
afterAll(async () => {
  await plc.stop()
  await rm(folder, { recursive: true })
})

async function writeSecret(keys: Record<string, string>): Promise<void> {
  await mkdir(join(folder, 'secret'), { recursive: true })
  for (const [key, text] of Object.entries(keys)) await writeFile(join(folder, 'secret', key), text)
}

function open(security: OpcUaSettings['security'] = 'SignAndEncrypt') {
  const servers = new OpcUaConnections({
    node: 'edge-a',
    certificatesFolder: join(folder, 'own'),
    secretsFolder: folder,
    log: pino({ level: 'silent' }),
    random: Math.random,
    signal: controller.signal,
  })
  return { servers, server: { address: plc.address, secret: 'secret', security } }
}

function watch(security?: OpcUaSettings['security'], fields = [SPEED, VALVE]): Source {
  const { servers, server } = open(security)
  const sensor = makeOpcUaSensor(fields.map((field) => ({ field })))
  return watchSensor(sensor, server, { servers, sink, node: 'edge-a', now: Date.now })
}

const problemMessage = (source: Source) => () => source.problem?.message

it("receives value changes, and writes values in the node's data type", async () => {
  watch()
  await expect.poll(() => sink.newest).toEqual([0, 0])
  plc.setSpeed(2.5)
  await expect.poll(() => sink.newest).toEqual([2.5, 0])
  const { servers, server } = open()
  const target = createOpcUaTarget({ opcua: { ...server, nodeId: VALVE } }, servers)
  await expect.poll(() => target.connection).toBeDefined()
  expect(['-7', '1e30'].map((payload) => target.checkPayload?.(payload)?.reason)).toEqual([
    undefined,
    'PayloadMismatch',
  ])
  await target.send('edge-a', '-7')
  await expect.poll(() => sink.newest).toEqual([2.5, -7])
})

it('reports a server outage, and receives values again after the server restarts', async () => {
  const source = watch()
  await expect.poll(() => sink.newest).toBeDefined()
  await plc.stop()
  await expect.poll(problemMessage(source)).toContain(plc.address)
  await plc.listen()
  plc.setSpeed(4)
  await expect.poll(() => sink.newest).toEqual([4, 0])
  await expect.poll(() => source.problem).toBeUndefined()
})

it.each([
  {
    name: 'a wrong password',
    keys: { password: 'bad' },
    want: /BadIdentityTokenRejected|BadUserAccessDenied/,
  },
  {
    name: 'a server certificate that the Secret does not trust',
    keys: { 'ca.crt': 'none' },
    want: /Untrusted/,
  },
])('reports $name', async ({ keys, want }) => {
  await writeSecret(keys)
  await expect.poll(problemMessage(watch())).toMatch(want)
})

it('retries a connection that failed because of a corrupt certificate in the Secret', async () => {
  await writeSecret({ 'ca.crt': '-----BEGIN CERTIFICATE-----\nbm9uZQ==\n-----END CERTIFICATE-----\n' })
  const source = watch()
  await expect.poll(() => source.problem?.reason).toBe('SourceUnreachable')
  await writeSecret({ 'ca.crt': await readFile(plc.certificateFile, 'utf8') })
  await expect.poll(() => sink.readings.length).toBeGreaterThan(0)
})

it('lists the offered endpoints when the server lacks the configured security mode', async () => {
  await expect
    .poll(problemMessage(watch('Sign')))
    .toMatch(/offers SignAndEncrypt \(Basic256Sha256\): enable Sign .* or set security: SignAndEncrypt/)
})

it('reports an unknown node and still reads the other nodes', async () => {
  const source = watch('SignAndEncrypt', [VALVE, 'ns=1;s=None'])
  await expect.poll(problemMessage(source)).toContain('v1 (ns=1;s=None): BadNodeIdUnknown')
  await expect.poll(() => sink.newest).toEqual([0, undefined])
})
