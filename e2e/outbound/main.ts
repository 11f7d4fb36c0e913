// Runs a full campaign in an isolated network namespace. Traces every program with strace and prints JSON.
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { rowsAsCsv } from '#edge-agent/testing/scripted-campaign.ts'
import { checkoutFolder, stateFolder } from '#build/common/paths.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { bundle } from '#build/images/bundle.ts'
import { createKeyReviewer } from '#federation/coordinator/server/token-keys.ts'
import { testIssuer } from '#federation/coordinator/testing/issuer.ts'
import { CAMPAIGN, campaignPlan, MODEL, tierNode } from '#federation/coordinator/testing/plans.ts'
import {
  type CampaignPlan,
  type CampaignState,
  ModelState_Phase,
  type ModelState,
  type ModelVersion,
  type PublishRequest,
  RoundState_Phase,
} from '#federation/wire/generated/tributary.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { call, createClients } from '#hub/testing/clients.ts'
import { applyCampaign, applyModel } from '#hub/testing/control.ts'
import { resolveEntry } from '#util/process/testing/bundles.ts'
import { startEmptyServer } from './empty-server.ts'
import { startFakeApiServer } from './fake-api-server.ts'
import { TracedProgram, type Traces } from './traced-program.ts'

const MODEL_FILE = 'libraries/training/testdata/regression.onnx'
const SYSTEM = 'tributary-system'
const NODE = 'a'
const TIER = 'north'

// Work inside the checkout, so that the bundles can resolve the unbundled ONNX Runtime.
await mkdir(stateFolder, { recursive: true })
const folder = await mkdtemp(join(stateFolder, 'outbound-'))
const issuer = await testIssuer()
const api = await startFakeApiServer({
  review: createKeyReviewer(() => issuer.keys, { now: () => Date.now() }),
  keys: issuer.keys,
  objects: {
    [`/apis/apps/v1/namespaces/${SYSTEM}/deployments/tributary-operator`]: {
      metadata: { name: 'tributary-operator', namespace: SYSTEM, uid: 'deployment' },
    },
    '/api/v1/namespaces/city/configmaps/model': {
      metadata: { name: 'model', namespace: 'city', resourceVersion: '1' },
      binaryData: { 'model.onnx': await readFile(MODEL_FILE, 'base64') },
    },
  },
})
const registry = await startEmptyServer()
const bucket = await startEmptyServer()
const ports = {
  hub: await findStablePort(),
  controller: await findStablePort(),
  agent: await findStablePort(),
}
const servers = new Map([
  [`127.0.0.1:${api.port}`, 'API server'],
  [registry.address, 'registry'],
  [bucket.address, 'bucket'],
  [`127.0.0.1:${ports.hub}`, 'hub'],
  [`127.0.0.1:${ports.controller}`, 'edge controller'],
])
const programs = new Map<string, TracedProgram>()
/** Rejects when a program exits with an error. */
const crash = Promise.withResolvers<never>()

async function write(name: string, content: string): Promise<string> {
  const path = join(folder, name)
  await writeFile(path, content)
  return path
}

/** Returns the test run's bundle of a program, or else makes one. Both are bundled as in the image build. */
async function bundleProgram(entry: string): Promise<string> {
  const source = join(checkoutFolder, entry, 'main.ts')
  const built = fileURLToPath(resolveEntry(pathToFileURL(source)))
  if (built !== source) return built
  const output = join(folder, 'bundles', entry, 'main.mjs')
  await bundle(source, output)
  return output
}
const [cloud, edge, tool] = await Promise.all([
  bundleProgram('operator'),
  bundleProgram('edge-agent'),
  bundleProgram('cli'),
])

async function start(name: string, args: readonly string[], environment = {}): Promise<TracedProgram> {
  const program = await TracedProgram.start(join(folder, name), args, environment)
  programs.set(name, program)
  program.exited.then((code) => {
    if (code && !program.signaled) crash.reject(new Error(`${name} exited with code ${code}`))
  }, crash.reject)
  return program
}

/** Waits for the operator to create a Secret and returns one of its entries. */
async function waitForSecret(name: string, entry: string): Promise<string> {
  const path = `/api/v1/namespaces/${SYSTEM}/secrets/${name}`
  return await waitFor({ what: `Secret ${name}`, timeoutMs: 90_000 }, async () => {
    const { data } = api.read(path) as { data?: Record<string, string> }
    return await Promise.resolve(Buffer.from(data?.[entry] ?? '', 'base64').toString())
  })
}

async function operatorToken(): Promise<string> {
  return await issuer.token({
    node: 'cloud',
    pod: 'operator',
    namespace: SYSTEM,
    serviceAccount: 'tributary-operator',
  })
}

/** Starts the cloud components in installation order. Stops the operator once it has contacted the hub. */
async function startCloud(): Promise<string> {
  const server = `http://127.0.0.1:${api.port}`
  const cluster = { cluster: { server, 'insecure-skip-tls-verify': true }, name: 'stand-in' }
  const contexts = [{ name: 'one', context: { cluster: 'stand-in', user: 'nobody' } }]
  const users = [{ name: 'nobody', user: {} }]
  const kubeconfig = { clusters: [cluster], contexts, users, 'current-context': 'one' }
  const shared = {
    KUBECONFIG: await write('kubeconfig', JSON.stringify(kubeconfig)),
    POD_NAMESPACE: SYSTEM,
    TRIBUTARY_HEALTH_PORT: '0',
  }
  const operator = await start('operator', [cloud, 'operator'], {
    ...shared,
    POD_NAME: 'operator',
    TRIBUTARY_HUB_ADDRESS: `127.0.0.1:${ports.hub}`,
    TRIBUTARY_EDGE_AGENT_IMAGE: 'edge-agent',
    TRIBUTARY_TOKEN_FILE: await write('operator-token', await operatorToken()),
  })
  await write('tls.key', await waitForSecret('tributary-hub-tls', 'tls.key'))
  await write('tls.crt', await waitForSecret('tributary-hub-tls', 'tls.crt'))
  await write('signing.key', await waitForSecret('tributary-signing-key', 'signing.key'))
  for (const secret of ['registries', 'rounds']) await mkdir(join(folder, secret))
  const auths = { [`http://${registry.address}`]: {} }
  await write('registries/.dockerconfigjson', JSON.stringify({ auths }))
  await write('rounds/AWS_ENDPOINT_URL', `http://${bucket.address}`)
  for (const key of ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY']) await write(`rounds/${key}`, 'test')
  await start('hub', [cloud, 'hub'], {
    ...shared,
    TRIBUTARY_TLS_FOLDER: folder,
    TRIBUTARY_SIGNING_FOLDER: folder,
    TRIBUTARY_DATA_FOLDER: join(folder, 'volume'),
    TRIBUTARY_PUBLISHING_FOLDER: folder,
    TRIBUTARY_ROUND_EXPORT_URI: 's3://warehouse',
    TRIBUTARY_LISTEN_PORT: String(ports.hub),
  })
  const hasContactedHub = async (): Promise<true | undefined> =>
    (await operator.traces()).peers.includes(`127.0.0.1:${ports.hub}`) || undefined
  await waitFor({ what: 'the operator to contact the hub', timeoutMs: 90_000 }, hasContactedHub)
  await operator.end('SIGTERM')
  return await waitForSecret('tributary-hub-tls', 'ca.crt')
}

type Control = ReturnType<typeof createClients>['control']

async function startEdge(
  name: string,
  args: readonly string[],
  pod: { pod: string; namespace?: string; serviceAccount?: string },
  environment: Record<string, string>,
): Promise<TracedProgram> {
  const token = await write(`${name}-token`, await issuer.token({ node: NODE, ...pod }))
  return await start(name, [edge, ...args, '--token-file', token], {
    TRIBUTARY_HUB_ADDRESS: `127.0.0.1:${ports.hub}`,
    TRIBUTARY_HUB_CA: await waitForSecret('tributary-hub-tls', 'ca.crt'),
    ...environment,
  })
}

async function startPods(): Promise<void> {
  const campaign = { TRIBUTARY_CAMPAIGN: CAMPAIGN }
  const dataset = { path: await write('rows.csv', rowsAsCsv(40)), labelColumns: ['target', 'other'] }
  await startEdge(
    'edge controller',
    ['aggregate', '--state-folder', join(folder, 'zone')],
    { pod: `pod-of-${TIER}-1` },
    {
      ...campaign,
      TRIBUTARY_TIER: TIER,
      TRIBUTARY_NODE_ADDRESS: '127.0.0.1',
      TRIBUTARY_PORT: String(ports.controller),
    },
  )
  const folders = ['--data-folder', folder, '--work-folder', join(folder, 'work')]
  await startEdge(
    'training pod',
    ['train', ...folders],
    { pod: `pod-${NODE}` },
    {
      ...campaign,
      TRIBUTARY_NODE_NAME: NODE,
      TRIBUTARY_DATASET: JSON.stringify(dataset),
    },
  )
}

/** Starts the agent's two processes: the server and the fetcher. */
async function startAgent(): Promise<void> {
  const state = ['--state-folder', join(folder, 'models')]
  const key = await waitForSecret('tributary-signing-key', 'signing.pub')
  const serve = [edge, 'serve', ...state, '--port', String(ports.agent)]
  await start('agent', serve, { TRIBUTARY_SIGNING_PUBLIC_KEY: key })
  const pod = { pod: 'agent', namespace: SYSTEM, serviceAccount: 'tributary-agent' }
  await startEdge('fetcher', ['fetch', ...state], pod, {})
}

/** Runs one round in one zone and rolls the model out to the node that trained it. */
async function runCampaign(control: Control, token: string): Promise<void> {
  const plan = campaignPlan({
    participants: [{ node: NODE, pod: `pod-${NODE}` }],
    tiers: [tierNode(TIER, [NODE])],
    round: {
      round: 1,
      attempt: 1,
      participants: [NODE],
      minimumUpdates: 1,
      deadlineSeconds: 300,
      rounds: 1,
      population: 1,
    },
  })
  const apply = async (changes: Partial<CampaignPlan>): Promise<CampaignState> =>
    await applyCampaign(control, { ...plan, ...changes }, token)
  const model = {
    uid: MODEL,
    namespace: 'city',
    name: 'traffic',
    storageUri: 'configmap://model/model.onnx',
    digest: '',
  }
  // The hub may contact only the first registry, because the installation does not list the second.
  const storageUris = [`oci://${registry.address}/models`, `oci://127.0.0.1:${ports.agent}/models`]
  const publishing = { storageUris, rolledOut: 1 }
  const modelState = async (): Promise<ModelState> =>
    await applyModel(control, { ...model, servingNodes: [NODE], data: '', publishing }, token)
  const wait = async (what: string, condition: () => Promise<boolean>): Promise<true> =>
    await waitFor({ what, timeoutMs: 90_000 }, async () => (await condition()) || undefined)
  await wait('the model to be ready', async () => (await modelState()).phase === ModelState_Phase.READY)
  await wait('both export destinations to report a reason', async () =>
    (await modelState()).places.every(({ reason }) => reason !== ''),
  )
  await apply({})
  await startPods()
  await wait('the round to finish', async () => (await apply({})).current?.phase === RoundState_Phase.DONE)
  const publish = { modelUid: MODEL, campaign: CAMPAIGN, round: 1 }
  const { digest } = await call<PublishRequest, ModelVersion>(
    control.publishVersion.bind(control),
    publish,
    token,
  )
  await startAgent()
  await wait('the agent to load the new version', async () =>
    (await modelState()).agents.some((agent) => agent.digest === digest),
  )
  await apply({ finished: true, finishedReason: 'Completed' })
  await wait('the export of the round', async () => Promise.resolve(bucket.wasCalled()))
}

/** Stops all programs and returns their traces, with known server addresses replaced by names. */
async function collectTraces(): Promise<Record<string, Traces>> {
  const ended = [...programs].map(async ([name, program]) => {
    const { peers, made, loadedOnnxRuntime } = await program.end('SIGTERM')
    // Paths under /proc are not real files.
    const outside = made.filter(
      (path) =>
        !path.startsWith('/proc/') &&
        (!path.startsWith(folder) || path.startsWith(join(folder, name, 'home'))),
    )
    const known = peers.map((peer) => servers.get(peer) ?? peer)
    return [name, { peers: known.sort(), made: outside, loadedOnnxRuntime }]
  })
  return Object.fromEntries(await Promise.all(ended)) as Record<string, Traces>
}

async function runScenario(): Promise<Record<string, Traces>> {
  const authority = await startCloud()
  const clients = createClients({ port: ports.hub, authority })
  await runCampaign(clients.control, await operatorToken())
  clients.close()
  const training = ['--loss', 'MeanSquaredError', '--optimizer', 'SGD', '--batch-size', '8']
  const out = ['--out', join(folder, 'graphs')]
  const compiling = await start('tool', [tool, 'model', 'compile', MODEL_FILE, ...training, ...out])
  await compiling.end()
  return await collectTraces()
}

try {
  process.stdout.write(JSON.stringify(await Promise.race([runScenario(), crash.promise])))
} catch (error) {
  for (const [name, program] of programs)
    process.stderr.write(`${name}: ${(await program.log()).slice(-2000)}\n`)
  throw error
} finally {
  for (const program of programs.values()) program.kill()
  api.close()
  for (const server of [registry, bucket]) server.close()
  await rm(folder, { recursive: true, force: true, maxRetries: 5 })
}
