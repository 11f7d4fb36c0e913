// A real API server with the CRD of 0.3.0 drops an immutable field. The present operator and hub must recover from it.
import { readFile } from 'node:fs/promises'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { findCondition } from '#crds/common/find-condition.ts'
import { VERSION } from '#crds/common/names.ts'
import { captureRejection, createKubectl, type Kubectl } from '#crds/testing/cluster.ts'
import { type Manifest, minimalModel, minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import { shareApiServer } from '#crds/testing/shared-api-server.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { operatorToken } from '#hub/testing/fakes.ts'
import { MODEL_URI, startTestHub, type TestHub } from '#hub/testing/harness.ts'
import { createControlClient } from '#operator/hub-client/hub-client.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { createKubeClient } from '#operator/kube/client.ts'
import { loadKubeConfig } from '#operator/kube/kube-config.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import { edgeModels, federatedRounds } from '#operator/runtime/custom-resources.ts'
import { makeNodes, startOperator, type TestCluster } from '#operator/testing/reconciler-scenarios.ts'
import type { ScriptedHub } from '#operator/testing/scripted-hub.ts'
import { RECORDED, WITH_PRIVACY } from './release.ts'
import type { Surface } from './surface/surface.ts'

const REF = { namespace: 'default', name: 'digits' }
const POLL = { timeout: 120_000, interval: 100 }
const model = (output: object): Manifest =>
  minimalModel({ source: { storageUri: MODEL_URI }, outputs: [output] })
const ORIGINAL = { column: 'label', holds: 'Logits' }

let server: ApiServer
let kubectl: Kubectl
let client: KubeClient
let hub: TestHub
let cluster: TestCluster

beforeAll(async () => {
  server = await shareApiServer()
  kubectl = createKubectl(server)
  client = createKubeClient(loadKubeConfig(server.kubeconfig), { metrics: createHarness().metrics })
  hub = await startTestHub()
  const apply = async (manifest: Manifest): Promise<void> => {
    await kubectl(['apply', '--filename=-'], manifest)
  }
  cluster = { client, apply, makeNamespace: () => Promise.resolve(), bind: () => Promise.resolve() }
}, 600_000)

afterAll(async () => {
  client.close()
  await hub.close()
  await server.stop()
})

async function runOperator(): Promise<AsyncDisposable> {
  const readToken = (): Promise<string> => Promise.resolve(operatorToken)
  const endpoint = { host: '127.0.0.1', port: hub.hub.port, authority: hub.authority, readToken }
  const control = createControlClient({ endpoint, random: () => 0, onStreamError: () => undefined }, Date.now)
  const operator = await startOperator(cluster, { hub: control as unknown as ScriptedHub, reuse: 'default' })
  return { [Symbol.asyncDispose]: () => operator.stop().finally(() => control.close()) }
}

async function describeCondition(
  type: typeof edgeModels | typeof federatedRounds,
  name: string,
): Promise<string> {
  const object = await client.get(type as typeof edgeModels, REF)
  const { status, reason, message, observedGeneration } = findCondition(object ?? {}, name) ?? {}
  return observedGeneration === object?.metadata.generation ? `${status} ${reason}: ${message}` : 'outdated'
}

const modelIs = (pattern: RegExp) =>
  expect.poll(() => describeCondition(edgeModels, 'Ready'), POLL).toMatch(pattern)
const campaignIs = (pattern: RegExp) =>
  expect.poll(() => describeCondition(federatedRounds, 'Ready'), POLL).toMatch(pattern)

/** Returns the schema that it replaced. */
async function installSchema(value: unknown): Promise<unknown> {
  const crd = 'customresourcedefinition/edgemodels.tributary.dev'
  const definition = JSON.parse(await kubectl(['get', crd, '--output=json'])) as {
    spec: { versions: [{ schema: unknown }] }
  }
  const [version] = definition.spec.versions
  const before = version.schema
  version.schema = value
  await kubectl(['replace', '--filename=-'], definition)
  return before
}

it('lets a model regain the field that a rollback dropped', { timeout: 600_000 }, async () => {
  {
    await using _operator = await runOperator()
    await cluster.apply(model(ORIGINAL))
    await modelIs(/^True/)
  }
  const { kinds } = JSON.parse(await readFile(`${RECORDED}/${WITH_PRIVACY}/surface.json`, 'utf8')) as Surface
  const present = await installSchema({ openAPIV3Schema: kinds['edgemodels']?.versions[VERSION] })
  await expect
    .poll(async () => (await client.get(edgeModels, REF))?.spec.outputs, POLL)
    .toEqual([{ column: 'label' }])
  // Any write, such as that of a status, stores the object without the field.
  await kubectl(['label', 'edgemodel', REF.name, 'written=yes'])
  await installSchema(present)
  await hub.restart()

  await using _operator = await runOperator()
  await modelIs(/^False HubRejected: .*holds was "Logits" and is unset.*apply the original manifest/)
  await cluster.apply(model({ ...ORIGINAL, holds: 'Values' }))
  await modelIs(/^False HubRejected: .*holds was "Logits" and is "Values"/)
  await cluster.apply(model({ column: 'label' }))
  await cluster.apply(model(ORIGINAL))
  await modelIs(/^True/)
  const removal = cluster.apply(model({ column: 'label' })).then(String)
  expect(await captureRejection(removal)).toContain('outputs cannot be changed')
})

it('stops a campaign while the hub rejects a field of it or of its model', { timeout: 600_000 }, async () => {
  await using _operator = await runOperator()
  await makeNodes(cluster)
  const datasets = [{ name: 'digits', hostPath: '/srv/samples.csv' }]
  await cluster.apply(minimalProfile({ nodeSelector: { matchLabels: { tier: 'edge' } }, datasets }))
  await kubectl(['create', 'serviceaccount', 'default']).catch(() => undefined)
  const round = (training: object): Manifest =>
    minimalRound({ training: { loss: { type: 'SoftmaxCrossEntropy' }, ...training } })
  await cluster.apply(model(ORIGINAL))
  await cluster.apply(round({}))
  await campaignIs(/^True RoundRunning/)

  await cluster.apply(round({ classWeights: 'Balanced' }))
  await campaignIs(/^False HubRejected: .*training of campaign/)
  await cluster.apply(round({}))
  await campaignIs(/^True RoundRunning/)

  await cluster.apply(model({ ...ORIGINAL, ignore: [0] }))
  await modelIs(/^False HubRejected/)
  await campaignIs(/^False ModelNotReady: .*ignore was unset/)
  await cluster.apply(model(ORIGINAL))
  await campaignIs(/^True RoundRunning/)
})
