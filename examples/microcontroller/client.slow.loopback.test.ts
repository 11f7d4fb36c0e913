// The example client, with TFLite Micro, follows `tributary serve` through Mosquitto. The tests run in order.
import { generateKeyPairSync } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdtemp, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { connectAsync, type MqttClient } from 'mqtt'
import { afterAll, beforeAll, expect, it } from 'vitest'

import { Mosquitto } from '#e2e/broker/mosquitto.ts'
import { Device as Node } from '#e2e/standalone/device.ts'
import { ensureMicroPython, Microcontroller, toArguments } from '#e2e/standalone/microcontroller.ts'
import { respondToCoap } from '#edge-agent/offers/coap-response.ts'
import { formatAnnouncement, getPath } from '#edge-agent/offers/offer.ts'
import { flip, type Published, SIGNING } from '#edge-agent/testing/published-models.ts'
import { publishTflite } from '#edge-agent/testing/tflite-versions.ts'
import { extractTflite } from '#federation/artifact/tflite-form.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { computeDigest } from '#util/digest.ts'
import { COMPILE_CACHE_ENV } from '#util/process/testing/bundles.ts'
import { constantTensor } from '#training/tflite/file/model.ts'
import { readTflite } from '#training/tflite/file/read.ts'
import { writeTflite } from '#training/tflite/file/write.ts'
import { withTfliteForm } from '#training/tflite/form.ts'
import { toOnnx } from '#training/tflite/import.ts'
import { readFixture } from '#training/tflite/testing/fixtures.ts'
import { isSupported } from '#training/tflite/translate.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'

const CLI = [process.execPath, CLI_PROGRAM]
const WAIT = { timeout: 120_000 }
const SAMPLE = [0.5, -1, 2, 0.25]
const cnn = readFixture('cnn')
const otherKey = generateKeyPairSync('ed25519').privateKey

let dir: string
let python: string
let broker: Mosquitto
let publisher: MqttClient
let node: Node
let client: Microcontroller | undefined
let events: Record<string, unknown>[] = []
let onnx: Uint8Array
let mlp: Uint8Array

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'microcontroller-'))
  python = await ensureMicroPython()
  broker = await Mosquitto.start()
  publisher = await connectAsync(`mqtt://127.0.0.1:${broker.port}`)
  onnx = withTfliteForm(toOnnx(readFixture('mlp')))
  mlp = extractTflite(onnx)!
  await writeFile(join(dir, 'key.pem'), SIGNING.TRIBUTARY_SIGNING_PUBLIC_KEY)
  await serve(publishTflite(1, mlp, { model: onnx }))
  const flags = {
    key: join(dir, 'key.pem'),
    model: 'city/traffic',
    'state-folder': join(dir, 'state'),
    interval: 0.05,
    'offer-address': '127.0.0.1',
    'offer-broker': `mqtt://127.0.0.1:${broker.port}`,
    'offer-topic': 'model',
    'offer-coap-port': await findStablePort(),
    'offer-http-port': await findStablePort(),
  }
  const args = [join(dir, 'traffic.onnx'), '--allow-downgrade', ...toArguments(flags)]
  node = new Node({ program: CLI, args, environment: COMPILE_CACHE_ENV })
}, 600_000)

afterAll(async () => {
  await client?.cutPower()
  await node.stop('SIGKILL')
  await publisher.endAsync(true)
  await broker.remove()
  await rm(dir, { recursive: true })
})

async function serve({ model, envelope }: Published): Promise<void> {
  await writeFile(join(dir, 'traffic.onnx'), model)
  await writeFile(join(dir, 'traffic.manifest.json'), envelope)
}

/** Returns the MLP with a multiplication by NaN in place of its softmax. */
function diverge(): Uint8Array {
  const model = readTflite(mlp, isSupported)
  const [last] = model.operators.slice(-1)
  const factor = constantTensor('factor', [], Float32Array.of(NaN))
  const broken = { ...last!, name: 'MUL', options: {}, inputs: [last!.inputs[0], factor] }
  const operators = [...model.operators.slice(0, -1), broken]
  return Buffer.concat(writeTflite({ ...model, operators }).map(({ bytes }) => bytes))
}

async function restartClient(topic: string, ...more: string[]): Promise<void> {
  await client?.cutPower()
  events = []
  const flags = {
    sample: SAMPLE,
    port: broker.port,
    topic,
    model: 'city/traffic',
    key: join(dir, 'key.pem'),
  }
  const args = [...toArguments({ ...flags, flash: join(dir, 'flash'), 'block-bytes': 64 }), ...more]
  client = new Microcontroller(python, args, (event) => events.push(event))
}

async function expectEvent(event: string, fields: object): Promise<void> {
  await expect.poll(() => events, WAIT).toContainEqual(expect.objectContaining({ event, ...fields }))
}

/** Announces any files in the topic `other`, and answers the first `requests` CoAP requests for them. */
async function offerElsewhere(
  { envelope, manifest }: Published,
  bytes: Uint8Array,
  requests = Infinity,
): Promise<Disposable> {
  const offer = {
    namespace: 'city',
    name: 'traffic',
    version: 99,
    manifest: { digest: computeDigest(envelope), bytes: envelope, isJson: true },
    tflite: { digest: manifest.tflite!.digest, bytes, isJson: false },
  }
  const find = (path: string) => [offer.manifest, offer.tflite].find((file) => getPath(file) === path)
  const socket = createSocket('udp4', (request, peer) => {
    if (requests-- > 0) socket.send(respondToCoap(request, find, 0)!, peer.port, peer.address)
  })
  await once(socket.bind(0, '127.0.0.1'), 'listening')
  const announcement = formatAnnouncement(offer, [`coap://127.0.0.1:${socket.address().port}/sha256/`])
  await publisher.publishAsync('other', announcement, { retain: true, qos: 1 })
  return { [Symbol.dispose]: () => socket.close() }
}

it("runs the node's version in TFLite Micro with the node's answer", async () => {
  await node.waitForMetric('tributary_serve_offered_version{problem=""} 1')
  await restartClient('model')
  const { values } = await node.infer(SAMPLE)
  expect(values).toHaveLength(3)
  await expectEvent('running', {
    version: 1,
    output: values.map((value) => expect.closeTo(value, 5) as number),
  })
})

it('keeps its model through a cut and a power loss, and resumes the download', async () => {
  const next = publishTflite(2, cnn)
  using _cut = await offerElsewhere(next, cnn, Math.ceil(next.envelope.length / 64) + 20)
  await restartClient('other')
  await expect.poll(async () => (await stat(join(dir, 'flash/a.tflite'))).size, WAIT).toBe(20 * 64)
  await serve(next)
  await node.waitForMetric('tributary_serve_offered_version{problem=""} 2')
  await restartClient('model', '--scheme', 'http')
  await expectEvent('running', { version: 2 })
  expect(events).toMatchObject([{ version: 1 }, { event: 'downloading', offset: 20 * 64 }, { version: 2 }])
})

it('follows a rollback that is signed again', async () => {
  events = []
  await serve(publishTflite(1, mlp, { model: onnx, signed: { created: '2026-01-03T00:00:00.000Z' } }))
  await expectEvent('running', { version: 1 })
})

it('rejects a replay of the rolled-back version, unless it is told to follow the node', async () => {
  using _replay = await offerElsewhere(publishTflite(2, cnn), cnn)
  await restartClient('other')
  await expectEvent('rejected', { reason: 'version 2 was signed no later than the installed version 1' })
  await restartClient('other', '--follow-node')
  await expectEvent('running', { version: 2 })
})

it.each<[string, () => [Published, Uint8Array], string, string]>([
  ['another key', () => [publishTflite(9, mlp, { key: otherKey }), mlp], 'rejected', 'no trusted key'],
  ['another name', () => [publishTflite(9, mlp, { name: 'bus' }), mlp], 'rejected', 'is for city/bus'],
  [
    'another namespace',
    () => [publishTflite(9, mlp, { namespace: 'town' }), mlp],
    'rejected',
    'is for town/',
  ],
  ['NaN as its output', () => [publishTflite(9, diverge()), diverge()], 'rejected', 'is not finite'],
  ['a changed bit', () => [publishTflite(9, mlp), flip(mlp, 999)], 'interrupted', 'the signed digest'],
])('does not switch to a version with %s', async (_, create, event, reason) => {
  events = []
  using _offer = await offerElsewhere(...create())
  await expectEvent(event, { reason: expect.stringContaining(reason) as string })
  expect(events.map((each) => each['event'])).not.toContain('running')
})
