// Tests exports from a real hub to an in-memory registry, including rollbacks and a hub restart.
import { afterEach, beforeEach, expect, it } from 'vitest'
import { verifyPointer } from '#federation/artifact/pointer.ts'
import { extractPointer } from '#federation/storage/export-layout.ts'
import { Agent, NODES, planWith } from '../rollout/testing/agent.ts'
import { modelPlan, Scenario, until } from '../testing/scenario.ts'
import { fakeRegistry, type FakeServer } from './testing/fake-servers.ts'
import { createTestExporter } from './testing/real-exporter.ts'

const REGISTRY = 'oci://registry.example/models'
const POINTER = '/v2/models/city/traffic/manifests/current'

let registry: FakeServer
let scenario: Scenario
let agents: Agent[]
beforeEach(async () => {
  registry = fakeRegistry()
  const dockerConfig = JSON.stringify({ auths: { 'registry.example': {} } })
  scenario = await Scenario.start({ exporter: createTestExporter({ dockerConfig, send: registry.send }) })
  agents = []
})
afterEach(async () => {
  for (const agent of agents) agent.disconnect()
  await scenario.stop()
})

/** Waits until the hub reports the version as exported, and returns the pointer. */
async function waitForExport(version: number) {
  await expect.poll(async () => (await scenario.model()).places).toMatchObject([{ version, next: 0 }])
  const envelope = extractPointer(registry.objects.get(POINTER) ?? Buffer.alloc(0))
  return verifyPointer(envelope ?? Buffer.alloc(0), [scenario.test.verificationKey])
}

it('exports a rolled-out version to the planned registry exactly once', async () => {
  // The plan may refer to a version before that version exists.
  const plan = modelPlan({ publishing: { storageUris: [REGISTRY], rolledOut: 1 } })
  await scenario.applyModel(plan)
  const pointer = await waitForExport(1)
  const { places, versions } = await scenario.model()
  expect(places).toMatchObject([{ address: 'registry.example/models/city/traffic:v1', next: 0, reason: '' }])
  expect(pointer).toMatchObject({
    namespace: 'city',
    name: 'traffic',
    model: { digest: versions[0]?.digest },
  })
  expect([...registry.objects.keys()]).toContain(`/v2/models/city/traffic/blobs/${pointer.model.digest}`)

  registry.requests.length = 0
  await scenario.restart()
  await scenario.applyModel(plan)
  expect((await scenario.model()).places).toEqual(places)
  await expect.poll(() => registry.requests).toEqual([`GET ${POINTER}`])
})

it.each([{ version: 1 }, { reject: { versions: [2] } }])(
  'moves the pointer back after the rollout %j, without waiting for RolledOut',
  async (request) => {
    const steps = [{ nodes: '100%', minReadySeconds: 0 }]
    const apply = async (rollout: object, rolledOut: number) =>
      scenario.applyModel({
        ...planWith({ steps, ...rollout }),
        publishing: { storageUris: [REGISTRY], rolledOut },
      })
    await apply({}, 1)
    await waitForExport(1)
    agents = NODES.map((node) => new Agent(scenario, node, () => 0))
    await until(() => agents.every(({ version }) => version === 1))
    await scenario.publishNext()
    await until(async () => (await scenario.model()).rollout?.stable === 2)
    expect(await waitForExport(1)).toMatchObject({ version: 1 })
    await apply({}, 2)
    const forward = await waitForExport(2)
    await apply(request, 0)
    const back = await waitForExport(1)
    expect([forward.version, back.version]).toEqual([2, 1])
    expect(back.sequence).toBeGreaterThan(forward.sequence)
  },
)

it('exports the stable version of a rolled-back model, although no plan names it', async () => {
  const rollout = { steps: [{ nodes: '100%', minReadySeconds: 0 }] }
  await scenario.applyModel(planWith(rollout))
  agents = NODES.map((node) => new Agent(scenario, node, () => 0))
  await until(() => agents.every(({ version }) => version === 1))
  await scenario.publishNext()
  await until(async () => (await scenario.model()).rollout?.stable === 2)
  await scenario.applyModel({
    ...planWith({ ...rollout, reject: { versions: [2] } }),
    publishing: { storageUris: [REGISTRY], rolledOut: 0 },
  })
  expect(await waitForExport(1)).toMatchObject({ version: 1 })
})
