// Deploys the city on a test cluster with Tributary, in the steps of examples/city/README.md.
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { checkoutFolder, stateFolder } from '#build/common/paths.ts'
import { type Progress, step } from '#build/common/progress.ts'
import { imageReference } from '#build/images/build.ts'
import { toolPath } from '#build/tools/tools.ts'
import { startBroker } from '#e2e/broker/on-node.ts'
import { BoundProcess } from '#e2e/cluster/bound-process.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { deleteNamespace } from '#e2e/product/campaign-namespace.ts'
import { waitForCompletion } from '#e2e/product/campaign-status.ts'
import { waitForProfile } from '#e2e/product/device-scenario.ts'
import { cloudNode, edgeNodes, NAMESPACE, namespaceManifest } from '#e2e/product/install.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { TWINS_CA_CONFIG_MAP, TWINS_SERVICE } from '#federation/wire/twins-api.ts'
import { replay } from '../../examples/city/replay/replay.ts'
import { waitForDistricts } from './view.ts'

export const CITY = 'city'
const EXAMPLE = path.join(checkoutFolder, 'examples', CITY)
const MODELS = ['congestion', 'incidents']
const APP_PORT = 8088
/** Outlives the DeviceProfile. A new history would mix with the old one. */
const READINGS = '/var/lib/tributary-readings/city_city'

/** Disposing it stops the replay, the broker and the port forwarding. The objects stay on the cluster. */
export interface RunningCity extends AsyncDisposable {
  readonly url: string
}

/** Resolves when the replay has sent the history, and every node has readings. */
export async function startCity(cluster: Cluster, progress: Progress): Promise<RunningCity> {
  await using stack = new AsyncDisposableStack()
  await step(progress, 'deleting what an earlier run left', async () => {
    await deleteNamespace(cluster, CITY)
    for (const node of edgeNodes(cluster)) await cluster.execOnNode(node, ['rm', '-rf', READINGS])
  })
  await cluster.kubectl(['apply', '--filename=-'], { input: JSON.stringify(namespaceManifest(CITY)) })
  const broker = await step(progress, 'starting Mosquitto', () => startBroker(cluster, cloudNode(cluster)))
  stack.defer(() => broker.stop())
  await step(progress, 'kubectl apply: DeviceProfile, EdgeModels and the application', async () => {
    await deployDevices(cluster, broker.address)
    await deployApp(cluster)
    await waitForProfile(cluster, { namespace: CITY, name: CITY }, 'NoReadings')
  })
  const url = await forwardPort(cluster, stack)
  const stop = new AbortController()
  const log = (line: string): void => progress.note(`replay: ${line}`)
  const live = Promise.withResolvers<undefined>()
  const replaying = replay({
    broker: broker.address,
    nodes: edgeNodes(cluster),
    signal: stop.signal,
    log,
    onLive: () => live.resolve(undefined),
  })
  stack.defer(async () => {
    stop.abort()
    await replaying
  })
  await step(progress, 'collecting the history', () =>
    Promise.race([replaying, live.promise.then(() => waitForDistricts(url, 'training'))]),
  )
  const resources = stack.move()
  return { url, [Symbol.asyncDispose]: () => resources.disposeAsync() }
}

/** Resolves when the application gets the predictions of both trained models from every node. */
export async function trainCity(cluster: Cluster, { url }: RunningCity, progress: Progress): Promise<void> {
  for (const name of MODELS) await apply(cluster, await read(`manifests/${name}-campaign.yaml`))
  for (const name of MODELS)
    await step(progress, `FederatedRound ${name}`, () =>
      waitForCompletion(cluster, { namespace: CITY, name }, 1_200_000),
    )
  await step(progress, 'rolling out the trained models', () => waitForDistricts(url, 'live'))
}

async function deployDevices(cluster: Cluster, broker: string): Promise<void> {
  await createConfigMap(
    cluster,
    'city-models',
    MODELS.map((name) => `${name}.onnx`),
  )
  for (const name of MODELS) await apply(cluster, await read(`manifests/${name}-model.yaml`))
  await apply(
    cluster,
    (await read('manifests/device-profile.yaml')).replaceAll('mqtt://127.0.0.1:1883', broker),
  )
}

async function deployApp(cluster: Cluster): Promise<void> {
  const get = (object: string, field: string): Promise<string> =>
    cluster.kubectl(['get', object, `--namespace=${NAMESPACE}`, `--output=jsonpath={${field}}`])
  const authority = await get(`configmap/${TWINS_CA_CONFIG_MAP}`, '.data.ca\\.crt')
  await kubectl(cluster, 'create', 'configmap', 'twins-ca', `--from-literal=ca.crt=${authority}`)
  await createConfigMap(cluster, 'city-app', ['app'])
  await createConfigMap(cluster, 'city-web', ['app/web'])
  // The test cluster has neither a registry nor DNS.
  const ip = await get(`service/${TWINS_SERVICE}`, '.spec.clusterIP')
  const alias = JSON.stringify([{ ip, hostnames: [`${TWINS_SERVICE}.${NAMESPACE}.svc`] }])
  const manifests = (await read('cluster/app.yaml'))
    .replace(/image: .*/, `image: ${imageReference('operator')}`)
    .replace(/^( +)serviceAccountName:/m, `$1hostAliases: ${alias}\n$&`)
  await apply(cluster, manifests)
  await kubectl(cluster, 'rollout', 'status', 'deployment/city-app', '--timeout=110s')
}

async function forwardPort(cluster: Cluster, stack: AsyncDisposableStack): Promise<string> {
  const port = await findStablePort()
  const flags = [`--kubeconfig=${cluster.kubeconfig}`, `--namespace=${CITY}`]
  const forwarder = new BoundProcess(
    [toolPath('kubectl'), 'port-forward', ...flags, 'deployment/city-app', `${port}:${APP_PORT}`],
    path.join(stateFolder, 'city-port-forward.log'),
  )
  forwarder.start()
  // kubectl exits when the pod is replaced or refuses a connection.
  const timer = setInterval(() => {
    if (!forwarder.running) forwarder.start()
  }, 2000)
  stack.defer(async () => {
    clearInterval(timer)
    await forwarder.kill()
  })
  return `http://127.0.0.1:${port}/`
}

const read = (file: string): Promise<string> => readFile(path.join(EXAMPLE, file), 'utf8')

const kubectl = (cluster: Cluster, ...args: string[]): Promise<string> =>
  cluster.kubectl([...args, `--namespace=${CITY}`])

const apply = (cluster: Cluster, input: string): Promise<string> =>
  cluster.kubectl(['apply', `--namespace=${CITY}`, '--filename=-'], { input })

const createConfigMap = (cluster: Cluster, name: string, files: string[]): Promise<string> =>
  kubectl(
    cluster,
    'create',
    'configmap',
    name,
    ...files.map((file) => `--from-file=${path.join(EXAMPLE, file)}`),
  )
