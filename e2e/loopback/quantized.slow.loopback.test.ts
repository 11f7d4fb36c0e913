// From an int8 file to TensorFlow Lite Micro and back. Hub, operator, edge controller, pods, agent and broker are real,
// and objects are in memory. The collector's offers run in this process. The tests run in order.
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { pino } from 'pino'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { type LocalCampaign, startLocalCampaign } from '#cli/run/local-campaign.ts'
import { CLI_ENTRY } from '#cli/testing/entry.ts'
import { predict } from '#cli/testing/predict.ts'
import { API_VERSION } from '#crds/common/names.ts'
import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { AgentConnection } from '#edge-agent/collector/predictions/agent-connection.ts'
import { MqttConnections } from '#edge-agent/collector/sources/mqtt/mqtt.ts'
import { createAgentSource } from '#edge-agent/offers/agent-source.ts'
import { startOffers } from '#edge-agent/offers/offers.ts'
import { OfferSettings } from '#edge-agent/offers/settings.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { createClock } from '#util/clock.ts'
import { COMPILE_CACHE_ENV } from '#util/process/testing/bundles.ts'
import { readCampaignFolder } from '#local/folder/campaign-folder.ts'
import { edgeModels, federatedRounds } from '#operator/runtime/custom-resources.ts'
import { Random } from '#training/random.ts'
import { readFixture } from '#training/tflite/testing/fixtures.ts'
import { Mosquitto } from '../broker/mosquitto.ts'
import {
  type ClientEvent,
  ensureMicroPython,
  Microcontroller,
  toArguments,
} from '../standalone/microcontroller.ts'

const MODEL = { namespace: 'default', name: 'pump' }
const NODES = ['a', 'b', 'c']
const SOURCE = readFixture('int8-mlp')
const SAMPLE = [0.2, -0.9, 0.7, 0.25]
const WAIT = { timeout: 120_000 }
const log = pino({ level: 'silent' })

const stack = new AsyncDisposableStack()
let root: string
let python: string
let broker: Mosquitto
let campaign: LocalCampaign
let agent: string
let events: ClientEvent[]

const toObject = <Spec>(kind: string, name: string, spec: Spec) => ({
  apiVersion: API_VERSION,
  kind,
  metadata: { ...MODEL, name },
  spec,
})

/** The class is the largest of the first three values. The source's input covers -1 to 1. */
function createTable(seed: number, offset: number): string {
  const random = new Random(seed)
  const rows = Array.from({ length: 300 }, () => {
    const values = new Float32Array(4)
    random.fillUniform(values)
    return [
      ...values.map((value) => 2 * value - 1 + offset),
      values.indexOf(Math.max(...values.slice(0, 3))),
    ].join()
  })
  return ['a,b,c,d,label', ...rows].join('\n')
}

async function writeFolder(folder: string): Promise<void> {
  const datasets = ['usual', 'shifted'].map((name) => ({
    name,
    hostPath: `/srv/${name}.csv`,
    labelColumns: ['label'],
  }))
  const objects = [
    ...NODES.map((name) => ({
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name, labels: { zone: 'hall', name } },
    })),
    toObject('DeviceProfile', 'pumps', { nodeSelector: { matchLabels: { zone: 'hall' } }, datasets }),
    toObject('EdgeModel', MODEL.name, {
      source: { storageUri: 'configmap://pump/model.tflite' },
      quantization: { worseByAtMost: 0.05 },
      serving: { nodeSelector: { matchLabels: { name: 'a' } } },
      rollout: { steps: [{ nodes: '100%', minReadySeconds: 0 }] },
    }),
  ]
  const files = [
    ['model.tflite', SOURCE] as const,
    ['manifests/all.yaml', objects.map((object) => JSON.stringify(object)).join('\n---\n')] as const,
    ...NODES.flatMap((node, seed) =>
      datasets.map(({ name }, at) => [`data/${node}/${name}.csv`, createTable(seed, 2 * at)] as const),
    ),
  ]
  for (const [path, content] of files) {
    await mkdir(dirname(join(folder, path)), { recursive: true })
    await writeFile(join(folder, path), content)
  }
}

async function offerModel(): Promise<void> {
  const stop = new AbortController()
  const brokers = new MqttConnections({
    node: 'a',
    log,
    signal: stop.signal,
    random: Math.random,
    profile: 'pumps',
    secretsFolder: root,
    certificatesFolder: root,
  })
  const mqtt = { address: `mqtt://127.0.0.1:${broker.port}`, topic: 'model' }
  const settings = OfferSettings.parse({
    address: '127.0.0.1',
    coapPort: await findStablePort(),
    models: [{ ...MODEL, mqtt }],
  })
  const source = createAgentSource(new AgentConnection(agent), stop.signal)
  const { stopped } = startOffers(settings, {
    source,
    brokers,
    node: 'a',
    nodeAddress: '',
    log,
    signal: stop.signal,
  })
  stack.defer(async () => {
    stop.abort()
    await stopped
  })
}

beforeAll(async () => {
  python = await ensureMicroPython()
  root = stack.adopt(await mkdtemp(join(tmpdir(), 'tributary-quantized-')), (path) =>
    rm(path, { recursive: true }),
  )
  broker = stack.adopt(await Mosquitto.start(), (started) => started.remove())
  await writeFolder(join(root, 'campaign'))
  const { PATH = '' } = process.env
  campaign = await startLocalCampaign(
    await readCampaignFolder(join(root, 'campaign'), { serve: true }),
    join(root, 'state'),
    {
      clock: createClock({ now: () => Date.now(), monotonic: () => performance.now() }),
      random: Math.random,
      log,
      entry: CLI_ENTRY,
      fetch: () => Promise.reject(new Error('unexpected fetch')),
      program: [process.execPath, fileURLToPath(CLI_ENTRY), 'edge'],
      environment: { PATH, ...COMPILE_CACHE_ENV, TRIBUTARY_TFLITE_DOWNLOADS: 'default/pump' },
      userEnvironment: {},
    },
  )
  stack.defer(() => campaign.stop())
  agent = campaign.agents.get('a') ?? ''
  await writeFile(join(root, 'key.pem'), campaign.signingPublicKey)
  await offerModel()
  events = startDevice('first')
}, 600_000)
afterAll(() => stack.disposeAsync())

function startDevice(name: string): ClientEvent[] {
  const printed: ClientEvent[] = []
  const flags = {
    port: broker.port,
    topic: 'model',
    model: 'default/pump',
    key: join(root, 'key.pem'),
    flash: join(root, name),
    sample: SAMPLE,
  }
  const device = new Microcontroller(python, toArguments(flags), (event) => printed.push(event))
  stack.defer(() => device.cutPower())
  return printed
}

const getStatus = (): EdgeModelStatus => campaign.caches.models.get(MODEL)?.status ?? {}
const getCondition = () => getStatus().conditions?.find(({ type }) => type === 'TfliteAvailable')

async function train(version: number, fields: object): Promise<unknown> {
  const spec = FederatedRoundSpec.parse({
    modelRef: { name: MODEL.name },
    dataset: 'usual',
    rounds: 1,
    participants: { profiles: ['pumps'] },
    training: {
      loss: { type: 'SoftmaxCrossEntropy' },
      optimizer: { type: 'Adam', learningRate: 0.02 },
      epochs: 10,
      seed: 1,
    },
    ...fields,
  })
  await campaign.client.create(federatedRounds, toObject('FederatedRound', `v${version}`, spec))
  await expect
    .poll(getStatus, WAIT)
    .toMatchObject({ latestVersion: `v${version}`, updated: '1/1', phase: 'Ready' })
  return getStatus().versions?.[0]?.quantization
}

/** Returns the output of TensorFlow Lite Micro. */
async function waitForRun(printed: ClientEvent[], version: number): Promise<unknown> {
  const findLast = () => printed.findLast(({ event }) => event === 'running')
  await expect.poll(findLast, WAIT).toMatchObject({ version })
  return findLast()?.['output']
}

async function expectAgreement(version: number): Promise<void> {
  const output = await waitForRun(events, version)
  const {
    rows: [expected = []],
  } = await predict(agent, MODEL.name, [SAMPLE])
  expect(output).toEqual(expected.map((value) => expect.closeTo(value, 1.5) as number))
}

it('offers the source byte for byte, and serves real values with its scales in the metadata', async () => {
  await expectAgreement(1)
  expect(await readFile(join(root, 'first/b.tflite'))).toEqual(SOURCE)
  expect(await (await fetch(`${agent}/v2/models/pump`)).json()).toMatchObject({
    inputs: [
      {
        datatype: 'FP32',
        parameters: { tflite_type: 'int8', tflite_scale: expect.closeTo(2 / 255, 3) as number },
      },
    ],
    outputs: [{ parameters: { tflite_scale: 1 / 256, tflite_zero_point: -128 } }],
  })
})

it('calibrates and evaluates a trained form through an edge controller, and the device runs it', async () => {
  const verdict = await train(2, { rounds: 3, hierarchy: { type: 'Zones', zones: { nodeLabel: 'zone' } } })
  expect(verdict).toMatchObject({
    state: 'Passed',
    offered: true,
    metric: 'accuracy',
    nodes: 3,
    samples: 180,
  })
  const { quantized, float32 = NaN, limit } = getStatus().versions?.[0]?.quantization ?? {}
  expect(quantized).toBeGreaterThan(0.9)
  expect(limit).toBeCloseTo(float32 - 0.05, 4)
  await expectAgreement(2)
  expect(await readFile(join(root, 'first/a.tflite'))).toHaveLength(SOURCE.length)
})

it('withholds a form whose input saturates, and gives a new device the last good one', async () => {
  expect(await train(3, { dataset: 'shifted' })).toMatchObject({
    state: 'Failed',
    offered: false,
    fallbackVersion: 2,
  })
  expect(getCondition()).toMatchObject({ status: 'False', reason: 'TfliteWithheld' })
  expect(getCondition()?.message).toContain("nodes whose inputs exceed the file's fixed range: 3")
  await expect.poll(() => events, WAIT).toContainEqual({ event: 'unchanged', version: 3 })
  await waitForRun(startDevice('second'), 3)
  expect(await readFile(join(root, 'second/b.tflite'))).toEqual(await readFile(join(root, 'first/a.tflite')))
})

it('neither evaluates nor offers the form of a private campaign', async () => {
  const verdict = await train(4, {
    privacy: { guarantee: { type: 'Nodes', epsilon: 8, delta: 0.001, maxRounds: 1 } },
    aggregation: { clipping: { type: 'Fixed', fixed: { maximumNorm: 0.01 } } },
  })
  expect(verdict).toMatchObject({ state: 'Unevaluated', offered: false, fallbackVersion: 2 })
  expect(getCondition()?.message).toContain(
    "under privacy; the version's guarantee says nothing about its .tflite file",
  )
  const { status } = campaign.caches.campaigns.get({ ...MODEL, name: 'v4' }) ?? {}
  expect(JSON.stringify(status)).toContain('quantization.offerUnevaluated')
})

it('rolls the device back to the source when the version with its form is rejected', async () => {
  await campaign.client.mergePatch(edgeModels, MODEL, { spec: { rollout: { reject: { versions: [2] } } } })
  await expectAgreement(1)
  await expect
    .poll(getCondition, WAIT)
    .toMatchObject({ status: 'True', message: 'the quantized form of version 1 is the imported file' })
})
