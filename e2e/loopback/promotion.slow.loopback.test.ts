// From staging to production under load. Hub, operator, agents and training pods are real; objects are in memory.
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { pino } from 'pino'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { type LocalCampaign, startLocalCampaign } from '#cli/run/local-campaign.ts'
import { writeCampaign } from '#cli/testing/campaign-folder.ts'
import { EdgeModelSpec, type EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import { Rollout } from '#crds/edge-model/rollout.ts'
import { createClock } from '#util/clock.ts'
import { COMPILE_CACHE_ENV } from '#util/process/testing/bundles.ts'
import { readCampaignFolder } from '#local/folder/campaign-folder.ts'
import { configMaps } from '#operator/kube/resources.ts'
import { edgeModels } from '#operator/runtime/custom-resources.ts'
import { readModel } from '#training/index.ts'
import { writeModel } from '#training/onnx/write.ts'
import { node, weight } from '#training/testdata/models.ts'
import { CLI_ENTRY } from '#cli/testing/entry.ts'
import { predict } from '#cli/testing/predict.ts'

const STAGING = { namespace: 'default', name: 'forecast' }
const PRODUCTION = { namespace: 'production', name: 'live' }
const SAMPLES = Array.from({ length: 16 }, (_, row) => [row / 16, 0.5, -0.25, 1])
const STEPS = [
  { nodes: 1, minReadySeconds: 1 },
  { nodes: '100%', minReadySeconds: 0 },
]

let root: string
let campaign: LocalCampaign
let original: Buffer

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'tributary-promotion-'))
  writeCampaign(join(root, 'campaign'), { rounds: 1 })
  original = await readFile(join(root, 'campaign/model.onnx'))
  const folder = await readCampaignFolder(join(root, 'campaign'))
  const columns = ['a', 'b', 'c', 'd'].map((name) => ({
    name,
    scale: { type: 'Standard' },
    missing: { type: 'Mean' },
  }))
  const models = folder.models.flatMap((model) => {
    const spec = EdgeModelSpec.parse({ ...model.spec, inputs: [{ columns }] })
    const rollout = Rollout.parse({ steps: STEPS, gates: [{ metric: 'errorRate', atMost: 0.1 }] })
    // Production's own files take raw values, so its first version answers.
    const source = spec.source && { ...spec.source, scaling: 'None' as const }
    return [
      { ...model, spec: { ...spec, promotion: { allowedNamespaces: [PRODUCTION.namespace] } } },
      { ...model, metadata: PRODUCTION, spec: { ...spec, source, rollout } },
    ]
  })
  const copies = folder.configMaps.map((map) => ({
    ...map,
    metadata: { ...PRODUCTION, name: map.metadata.name },
  }))
  const both = { ...folder, models, configMaps: [...folder.configMaps, ...copies] }
  const { PATH = '' } = process.env
  campaign = await startLocalCampaign(both, join(root, 'state'), {
    clock: createClock({ now: () => Date.now(), monotonic: () => performance.now() }),
    random: Math.random,
    log: pino({ level: 'silent' }),
    entry: CLI_ENTRY,
    fetch: () => Promise.reject(new Error('unexpected fetch')),
    program: [process.execPath, fileURLToPath(CLI_ENTRY), 'edge'],
    environment: { PATH, ...COMPILE_CACHE_ENV },
    userEnvironment: {},
  })
})
afterEach(async () => {
  await campaign.stop()
  await rm(root, { recursive: true })
})

const statusOf = (ref: typeof STAGING): EdgeModelStatus => campaign.caches.models.get(ref)?.status ?? {}
const conditionOf = (type: string) => statusOf(PRODUCTION).conditions?.find((each) => each.type === type)

async function waitFor(ref: typeof STAGING, status: Partial<EdgeModelStatus>): Promise<void> {
  await expect.poll(() => statusOf(ref)).toMatchObject({ updated: '2/2', ...status })
}

/** Imports a model with the original's names, whose predictions have nothing to do with the data. */
async function importNonsense(name: string, outputCount: number, spec: object = {}): Promise<void> {
  const { inputs, outputs } = readModel(original)
  const input = inputs[0]?.name ?? ''
  const output = outputs[0]?.name ?? ''
  const graph = {
    inputs,
    outputs: [{ name: output, type: 'float32' as const, shape: ['batch', outputCount] }],
    nodes: [node('MatMul', [input, 'w'], output)],
    initializers: new Map([['w', weight(4, outputCount)]]),
  }
  const binaryData = { 'model.onnx': Buffer.from(writeModel(graph, name, 17)).toString('base64') }
  const metadata = { ...PRODUCTION, name }
  await campaign.client.create(configMaps, { apiVersion: 'v1', kind: 'ConfigMap', metadata, binaryData })
  const source = { storageUri: `configmap://${name}/model.onnx` }
  await campaign.client.mergePatch(edgeModels, PRODUCTION, { spec: { ...spec, source } })
}

/** Sends requests to one agent, without a pause, and records each change of the version that answers. */
async function sendRequests(agent: string, signal: AbortSignal) {
  const result = { count: 0, failures: [] as string[], versions: [] as string[] }
  for (; !signal.aborted; result.count++) {
    try {
      const { modelVersion } = await predict(agent, PRODUCTION.name, SAMPLES)
      if (result.versions.at(-1) !== modelVersion) result.versions.push(modelVersion)
    } catch (error) {
      result.failures.push(String(error))
    }
  }
  return result
}

it('promotes a trained version through a canary and rolls a bad file back, without a failed request', async ({
  annotate,
}) => {
  await waitFor(STAGING, { latestVersion: 'v2', phase: 'Ready' })
  await waitFor(PRODUCTION, { latestVersion: 'v1', phase: 'Ready' })
  const agents = [...campaign.agents.values()]
  const stop = new AbortController()
  const load = Promise.all(agents.map(async (agent) => sendRequests(agent, stop.signal)))
  try {
    const source = { storageUri: 'edgemodel://default/forecast:2' }
    // Meanwhile, staging gets a version with the same digest as the one that its agents serve.
    await campaign.client.mergePatch(edgeModels, STAGING, { spec: { source: { ...source, force: true } } })
    await campaign.client.mergePatch(edgeModels, PRODUCTION, { spec: { source } })
    await waitFor(PRODUCTION, { latestVersion: 'v2', phase: 'Ready' })
    await waitFor(STAGING, { latestVersion: 'v3', phase: 'Ready' })
    const { digest, parentDigest, metrics } = statusOf(STAGING).versions?.[1] ?? {}
    const origin = { type: 'Promotion', uri: source.storageUri, digest }
    expect(statusOf(PRODUCTION).versions?.[0]).toMatchObject({ digest, parentDigest, metrics, origin })

    await importNonsense('wide', 3)
    await expect.poll(() => conditionOf('SourceImported')?.reason).toBe('SourceRejected')
    expect(conditionOf('SourceImported')?.message).toContain(
      'is float32 [any, 3] instead of float32 [any, 2]',
    )
    expect(conditionOf('Ready')?.status).toBe('True')

    const { parameterCount } = statusOf(PRODUCTION)
    const rollout = Rollout.parse({ steps: STEPS, gates: [{ metric: 'agreement', atLeast: 0.9 }] })
    await importNonsense('bad', 2, { rollout })
    await waitFor(PRODUCTION, { latestVersion: 'v2', phase: 'RolledBack', parameterCount })
    expect(conditionOf('RolledOut')?.message).toMatch(/version 3 .*agreement/)
    expect(statusOf(PRODUCTION).versions?.[0]?.warning).toContain('no learned scale')
    for (const agent of agents) {
      const live = await predict(agent, PRODUCTION.name, SAMPLES)
      expect(await predict(agent, STAGING.name, SAMPLES)).toEqual({ modelVersion: '3', rows: live.rows })
    }
  } finally {
    stop.abort()
  }
  const results = await load
  await annotate(`${results.reduce((sum, { count }) => sum + count, 0)} requests`)
  expect(results.flatMap(({ failures }) => failures)).toEqual([])
  expect(results.map(({ versions }) => versions.slice(0, 3).join()).sort()).toEqual(['1,2', '1,2,3'])
})
