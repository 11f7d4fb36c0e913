// Camera scenario: two nodes train on a camera's frames and on a folder of photographs, and a gate follows what the
// camera shows. All that left the nodes is searched for the marker in the images, their names and the camera's password.
import { mkdtempDisposable } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { connectAsync } from 'mqtt'
import { run } from '#build/common/run.ts'
import { COMPONENTS, LABELS } from '#crds/common/names.ts'
import { startBroker } from '#e2e/broker/on-node.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import {
  LAMP_MODEL,
  LOGIN,
  type LampSettings,
  type LampSite,
  PHOTOS_DIR,
  buildCampaign,
  buildProfile,
  findMarker,
  startLampSite,
  writePhotos,
} from './camera-site.ts'
import { type RoundObject, waitForCompletion, waitForRollout, waitForRound } from './campaign-status.ts'
import { apply, waitForProfile } from './device-scenario.ts'
import { NAMESPACE, cloudNode, edgeNodes, hubVolume, listObjects, namespaceManifest } from './install.ts'

const TIMEOUT_MS = 300_000
const NODES = 2
const OBJECTS = 'deviceprofiles,edgemodels,federatedrounds,events,pods,daemonsets,configmaps'

export interface CameraResult {
  readonly frames: RoundObject
  readonly photos: RoundObject
  /** The commands that a gate received while the lamp was green, red and green again. */
  readonly commands: readonly string[]
  /** The places that were searched and not empty. */
  readonly searched: readonly string[]
  /** Each place that has the marker, and in which form. */
  readonly leaks: readonly string[]
}

type Evidence = [place: string, content: Buffer]

export async function trainOnCamera(cluster: Cluster, namespace: string): Promise<CameraResult> {
  const nodes = edgeNodes(cluster).slice(0, NODES)
  const [first = ''] = nodes
  const nodeSelector = {
    matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: nodes }],
  }
  await copyPhotos(cluster, nodes)
  const broker = await startBroker(cluster, first)
  const client = await connectAsync(broker.address)
  try {
    // The camera listens on the address at which the nodes see this host.
    const { localAddress = '127.0.0.1' } = client.stream as Socket
    await using site = await startLampSite(client, localAddress, first)
    const settings = { nodeSelector, camera: site.origin, broker: broker.address }
    return await runScenario(cluster, namespace, { site, settings })
  } finally {
    await client.endAsync()
    await broker.stop()
  }
}

async function runScenario(
  cluster: Cluster,
  namespace: string,
  { site, settings }: { site: LampSite; settings: LampSettings },
): Promise<CameraResult> {
  const ref = { namespace, name: 'lamps' }
  const binaryData = { 'model.onnx': Buffer.from(LAMP_MODEL).toString('base64') }
  for (const manifest of [
    namespaceManifest(namespace),
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'lamp-model' }, binaryData },
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'login' }, stringData: LOGIN },
    buildProfile(settings),
  ])
    await apply(cluster, ref, manifest)
  // Frames accumulate while the nodes train on the photographs.
  const photos = await train(cluster, { namespace, name: 'photos' }, settings)
  await waitForProfile(cluster, ref, 'Collecting', 2 * NODES)
  const frames = await train(cluster, { namespace, name: 'frames' }, settings)
  await waitForRollout(cluster, { namespace, name: 'frames' }, TIMEOUT_MS, 'v2')
  // The actuator is added only now, because the untrained model would open the gate too.
  const opened = site.show('green', 'open')
  await Promise.all([opened, apply(cluster, ref, buildProfile({ ...settings, failSafeSeconds: 3600 }))])
  await site.show('red', 'close')
  const commands = await site.show('green', 'open')
  const last = [...(await gatherEvidence(cluster, namespace)), ...(await readLogs(cluster, NAMESPACE))]
  const evidence = [...photos.evidence, ...frames.evidence, ...last]
  return {
    frames: frames.round,
    photos: photos.round,
    commands,
    searched: [...new Set(evidence.filter(([, { length }]) => length > 0).map(([place]) => place))],
    leaks: evidence.flatMap(([place, content]) => findMarker(content).map((form) => `${place}: ${form}`)),
  }
}

/** The campaign gets its target only after the training pods' logs are read, because they are deleted on completion. */
async function train(
  cluster: Cluster,
  ref: { namespace: string; name: 'frames' | 'photos' },
  { nodeSelector }: LampSettings,
): Promise<{ round: RoundObject; evidence: Evidence[] }> {
  const spec = { rounds: 10_000, completion: { minUpdates: NODES, deadlineSeconds: 60 } }
  for (const manifest of buildCampaign(ref.name, nodeSelector, spec)) await apply(cluster, ref, manifest)
  await waitForRound(cluster, ref, {
    what: 'two finished rounds',
    timeoutMs: TIMEOUT_MS,
    when: ({ history = [] }) => history.length >= 2,
  })
  const evidence = await gatherEvidence(cluster, ref.namespace)
  const patch = JSON.stringify({ spec: { until: { metric: 'accuracy', atLeast: 0.75 } } })
  const flags = [`--namespace=${ref.namespace}`, '--type=merge', `--patch=${patch}`]
  await cluster.kubectl(['patch', 'federatedround', ref.name, ...flags])
  return { round: await waitForCompletion(cluster, ref, TIMEOUT_MS), evidence }
}

async function copyPhotos(cluster: Cluster, nodes: readonly string[]): Promise<void> {
  await using dir = await mkdtempDisposable(path.join(tmpdir(), 'tributary-photos-'))
  const photos = path.join(dir.path, 'photos')
  const archive = path.join(dir.path, 'photos.tar')
  await writePhotos(photos)
  await run('tar', ['--create', '--mode=a+rX', `--file=${archive}`, `--directory=${photos}`, '.'])
  const unpack = `mkdir -p ${PHOTOS_DIR}; tar xpf ${PHOTOS_DIR}.tar -C ${PHOTOS_DIR}`
  for (const node of nodes) {
    await cluster.copyToNode(node, archive, `${PHOTOS_DIR}.tar`)
    await cluster.execOnNode(node, ['sh', '-ec', unpack])
  }
}

async function gatherEvidence(cluster: Cluster, namespace: string): Promise<Evidence[]> {
  const objects = await cluster.kubectl(['get', OBJECTS, `--namespace=${namespace}`, '--output=json'])
  // The hub deletes files meanwhile, so ignore errors. An empty result does not count as searched.
  const script = 'find "$0" -type f -mmin -5 -exec cat {} + 2>/dev/null | base64'
  const volume = await cluster.execOnNode(cloudNode(cluster), ['sh', '-c', script, await hubVolume(cluster)])
  return [
    ['objects', Buffer.from(objects)],
    ['hub volume', Buffer.from(volume, 'base64')],
    ...(await readLogs(cluster, namespace)),
  ]
}

async function readLogs(cluster: Cluster, namespace: string): Promise<Evidence[]> {
  const flag = `--namespace=${namespace}`
  const pods = await listObjects<{ metadata: { name: string; labels: Record<string, string> } }>(
    cluster,
    'pods',
    flag,
  )
  const evidence: Evidence[] = []
  for (const { name, labels } of pods.map(({ metadata }) => metadata)) {
    // A pod may have been deleted since it was listed.
    const log = await cluster.kubectl(['logs', name, flag, '--all-containers', '--since=10m']).catch(() => '')
    const isTraining = labels[LABELS.component] === COMPONENTS.training
    const place = namespace === NAMESPACE ? 'system' : isTraining ? 'training' : 'collector'
    evidence.push([`${place} logs`, Buffer.from(log)])
  }
  return evidence
}
