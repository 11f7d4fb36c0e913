// From an MQTT message to the twins API: a real broker, collector process, inference endpoint and hub, configured by
// the operator's decision. The tests run in order and share them.
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createAdaptorServer } from '@hono/node-server'
import { type MqttClient, connectAsync } from 'mqtt'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { Mosquitto } from '#e2e/broker/mosquitto.ts'
import { PROFILE, readReadings, startCollector } from '#edge-agent/testing/collector-process.ts'
import type { EdgeProcess } from '#edge-agent/testing/edge-process.ts'
import { scalingModel } from '#edge-agent/testing/published-models.ts'
import { ServedModels } from '#edge-agent/testing/served-models.ts'
import type {
  CollectionRequest,
  CollectionState,
  PlanTaken,
  TwinPlan,
} from '#federation/wire/generated/tributary.ts'
import { HUB_SERVER_NAME } from '#federation/wire/protocol.ts'
import { type TestCertificate, testCertificate } from '#federation/wire/testing/certificate.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { minimalModel } from '#crds/testing/manifests.ts'
import { buildNodeConfig } from '#operator/device-profile/agent-access.ts'
import { decide } from '#operator/device-profile/decide.ts'
import { aCollection, aSensorProfile } from '#operator/device-profile/testing/builders.ts'
import { aNode, T0 } from '#operator/testing/builders.ts'
import { ANOMALY_SCORE, withDescription } from '#training/data/data-description.ts'
import { floatTensor } from '#training/graph/graph.ts'
import { modelBytes, node } from '#training/testdata/models.ts'
import { call } from '../../testing/clients.ts'
import { operatorToken, podToken } from '../../testing/fakes.ts'
import { Scenario, until } from '../../testing/scenario.ts'
import { fetchJson } from '../testing/client.ts'
import { CITY_READERS } from '../testing/fixtures.ts'
import { type Tap, startTap } from './testing/tap.ts'
import type { Twin } from './twin.ts'

const READING = { a: 1234.5678, b: 8765.4321, c: 31415.926 }
const columns = Object.keys(READING).map((name) => ({ name }))
const SCORE = 0.001 * (READING.a + READING.b + READING.c)
const aModel = (outputs: object) =>
  EdgeModelSpec.parse(
    minimalModel({ inputs: [{ columns }], outputs: [outputs], serving: { nodeSelector: {} } }).spec,
  )
const classes = ['free', 'slow', 'jammed']
const models = new Map([
  ['traffic', aModel({ column: 'state', classes })],
  ['detector', aModel({ reconstruct: true })],
])

const served = new ServedModels()
const agent = createAdaptorServer({ fetch: served.app.fetch })
let folder: string
let broker: Mosquitto
let devices: MqttClient
let certificate: TestCertificate
let scenario: Scenario
let tap: Tap
let collector: EdgeProcess

function buildProfile(reports = true) {
  const address = `mqtt://127.0.0.1:${broker.port}`
  const actuator = {
    name: 'signal',
    model: 'traffic',
    dataset: 'traffic',
    mqtt: { address, topic: 'signals/{device}' },
    switchOn: { class: 'jammed', payload: 'relief' },
    switchOff: { class: 'free', payload: 'normal' },
    failSafe: { afterSeconds: 3600, payload: 'safe' },
  }
  const spec = {
    sensors: [{ name: 'segments', mqtt: { address, topic: 'road/{device}' }, properties: columns }],
    datasets: [...models.keys()].map((name) => ({
      name,
      sensor: 'segments',
      ...(reports && { report: { model: name } }),
    })),
    actuators: [actuator],
  }
  return aSensorProfile(spec, { uid: PROFILE })
}

/** Does what the operator does, and returns the Reporting condition's reason. */
async function reconcile(profile = buildProfile()): Promise<string | undefined> {
  const { control } = scenario.clients
  const request = { profile: PROFILE, namespace: 'city' }
  const state = await call<CollectionRequest, CollectionState>(
    control.readCollection.bind(control),
    request,
    operatorToken,
  )
  const { status, actions } = decide({
    now: T0,
    profile,
    nodes: [aNode('edge-a')],
    collection: aCollection(state, { models }),
  })
  for (const action of actions)
    if (action.kind === 'applyTwinPlan')
      await call<TwinPlan, PlanTaken>(control.applyTwinPlan.bind(control), action.plan, operatorToken)
  return status.conditions?.find(({ type }) => type === 'Reporting')?.reason
}

async function runCollector(): Promise<void> {
  const readToken = () => Promise.resolve(podToken('edge-a', 'gateway-collector-x7k2p'))
  const hub = { host: '127.0.0.1', port: tap.port, authority: certificate.authority, readToken }
  const settings = JSON.parse(buildNodeConfig(buildProfile(), models)) as { sensors: object[] }
  collector = await startCollector(folder, {
    hub,
    ...settings,
    agentPort: (agent.address() as AddressInfo).port,
  })
}

async function waitForTwins(matches: (twins: Twin[]) => boolean): Promise<Twin[]> {
  let twins: Twin[] = []
  await until(async () => {
    const endpoint = {
      port: scenario.test.hub.twinsPort ?? 0,
      ca: certificate.authority,
      servername: HUB_SERVER_NAME,
    }
    twins = (
      await fetchJson(endpoint, '/v1/namespaces/city/twins?limit=10', { token: `reader-${(requests += 1)}` })
    ).body['items'] as Twin[]
    return matches(twins)
  })
  return twins
}
/** Each poll is another user's, because the API limits each user's rate. */
let requests = 0

const areCurrent = (twins: Twin[]) =>
  twins.length === 2 && twins.every(({ prediction, staleSinceMs }) => prediction && !staleSinceMs)
const areStale = (twins: Twin[]) => twins.every(({ staleSinceMs }) => staleSinceMs)

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'twins-'))
  broker = await Mosquitto.start()
  devices = await connectAsync(`mqtt://127.0.0.1:${broker.port}`)
  // Both models return the readings themselves: as scores, and as a perfect reconstruction.
  await served.add('traffic', withDescription(scalingModel(1), { columns, classes }))
  const detector = modelBytes({
    nodes: [node('Identity', ['x'], 'y'), node('MatMul', ['x', 'w'], ANOMALY_SCORE)],
    initializers: { w: floatTensor([0.001, 0.001, 0.001], [3]) },
    outputs: ['y', ANOMALY_SCORE],
  })
  await served.add('detector', withDescription(detector, { columns, anomaly: { threshold: 2 } }))
  await once(agent.listen(0, '127.0.0.1'), 'listening')
  certificate = await testCertificate()
  const twinsApi = { port: 0, tls: certificate, access: CITY_READERS }
  scenario = await Scenario.start({ keepaliveMs: 1500, twinsApi })
  tap = await startTap(certificate, () => scenario.endpoint)
  await runCollector()
})
afterAll(async () => {
  await collector.kill('SIGKILL')
  await devices.endAsync(true)
  tap.close()
  agent.close()
  await Promise.all([broker.remove(), served.close(), scenario.stop()])
  await rm(folder, { recursive: true })
})

it("serves two models' predictions for one device, with its actuator's state", async () => {
  await until(async () => {
    await devices.publishAsync('road/A0A1', JSON.stringify(READING), { qos: 1 })
    return readReadings(folder, 'segments').length > 0
  })
  expect(await reconcile()).toBe('CollectorsStarting')
  const twins = await waitForTwins((all) => areCurrent(all) && all[1]?.actuators[0]?.delivered !== undefined)
  const common = { profile: 'gateway', device: 'A0A1', node: 'edge-a' }
  expect(twins).toMatchObject([
    {
      ...common,
      model: 'detector',
      prediction: { modelVersion: 1, class: 'anomaly', score: expect.closeTo(SCORE, 3) as number },
    },
    {
      ...common,
      model: 'traffic',
      prediction: { class: 'jammed', probabilities: { jammed: 1, slow: 0, free: 0 } },
      actuators: [{ name: 'signal', desired: 'relief', delivered: 'relief', failSafe: false }],
    },
  ])
  expect(await reconcile()).toBe('Reporting')
})

it('marks the twins stale when the link is cut silently, still lists them after a restart, and recovers', async () => {
  tap.silence()
  expect(await waitForTwins(areStale)).toMatchObject([{ prediction: { class: 'anomaly' } }, {}])
  await scenario.restart()
  expect((await waitForTwins(areStale)).map(({ device, prediction }) => [device, prediction])).toEqual(
    Array(2).fill(['A0A1', undefined]),
  )
  expect(await reconcile()).toBe('NodesSilent')
  tap.reset()
  expect(await waitForTwins(areCurrent)).toMatchObject([{}, { actuators: [{ delivered: 'relief' }] }])
})

it('predicts from the stored rows after a restart of the collector, for a hub that has lost its volume', async () => {
  await collector.kill('SIGTERM')
  await scenario.restart(() => rm(join(scenario.test.directory, 'twins'), { recursive: true }))
  const beforeMs = Date.now()
  await runCollector()
  await reconcile()
  const [, twin] = await waitForTwins(areCurrent)
  expect(twin?.prediction?.timeMs).toBeLessThan(beforeMs)
})

it('has sent no reading in any encoding', () => {
  const sent = tap.sent()
  const encode = (value: number): Buffer[] => {
    const floats = [Float32Array.of(value), Float64Array.of(value), Float64Array.of(Math.fround(value))]
    const little = floats.map(({ buffer }) => Buffer.from(buffer))
    return [
      ...little,
      ...little.map((bytes) => Buffer.from(bytes.toReversed())),
      Buffer.from(String(value).slice(0, 7)),
    ]
  }
  expect(
    Object.values(READING).filter((value) => encode(value).some((bytes) => sent.includes(bytes))),
  ).toEqual([])
  // The recording is plain text, and floats can be found in it: 1 is the probability of the predicted class.
  expect([
    sent.includes('A0A1'),
    encode(1)
      .slice(0, 1)
      .some((bytes) => sent.includes(bytes)),
  ]).toEqual([true, true])
})

it('removes the twins with the reports', async () => {
  expect(await reconcile(buildProfile(false))).toBeUndefined()
  expect(await waitForTwins(() => true)).toEqual([])
})
