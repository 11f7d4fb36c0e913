// Acts as the DaemonSet controller for collectors: keeps one pod of each DaemonSet's template on each node of its profile.
import { hash } from 'node:crypto'
import type { Logger } from 'pino'
import { COMPONENTS, LABELS } from '#crds/common/names.ts'
import { SerialQueue } from '#util/serial-queue.ts'
import { pinToNode } from '#operator/federated-round/training-pod/training-pod.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { pods, type Container, type DaemonSet, type Pod } from '#operator/kube/resources.ts'
import { toKey, type Applied } from '#operator/kube/types.ts'
import type { Caches } from '#operator/runtime/caches.ts'
import { matchesSelector } from '#operator/runtime/selector.ts'
import { restrictConfiguration, type Connections } from './connections.ts'

export interface CollectorOptions extends Connections {
  /** Has a directory for each Secret, with a file for each key. */
  readonly secretsDir: string
}

export interface DaemonSetOptions extends CollectorOptions {
  readonly client: KubeClient
  readonly caches: Pick<Caches, 'daemonSets' | 'profiles' | 'nodes'>
  /** By node. On a cluster, all agents have the same port. */
  readonly agentPorts: ReadonlyMap<string, number>
  readonly log: Logger
}

const COLLECTION = 'TRIBUTARY_COLLECTION'

/** Returns a function that stops the controller. The pods stay. */
export function runDaemonSets(options: DaemonSetOptions): () => Promise<void> {
  const { caches, log } = options
  const queue = new SerialQueue()
  const sync = (): void => {
    queue
      .run(() => syncPods(options))
      .catch((error: unknown) => log.error({ error: String(error) }, 'failed to sync collector pods'))
  }
  const unsubscribe = caches.daemonSets.subscribe(sync)
  sync()
  return async () => {
    unsubscribe()
    await queue.idle()
  }
}

async function syncPods(options: DaemonSetOptions): Promise<void> {
  const { client, caches } = options
  const desired = caches.daemonSets
    .list()
    .flatMap((set) => listNodes(set, caches).flatMap((node) => buildCollectorPod(set, node, options) ?? []))
  const missing = new Map(desired.map((pod) => [toKey(pod.metadata), pod]))
  const labelSelector = `${LABELS.component}=${COMPONENTS.collector}`
  for (const { metadata } of await client.listAll(pods, { labelSelector }))
    if (!missing.delete(toKey(metadata))) await client.delete(pods, metadata)
  // A new collector waits for the old one's lock on the readings.
  for (const pod of missing.values()) await client.create(pods, pod)
}

function listNodes({ metadata }: DaemonSet, { profiles, nodes }: DaemonSetOptions['caches']): string[] {
  const [profile] = profiles.list((each) => each.metadata.uid === metadata.labels?.[LABELS.deviceProfile])
  if (!profile) return []
  return nodes
    .list((node) => matchesSelector(profile.spec.nodeSelector, node.metadata.labels ?? {}))
    .map((node) => node.metadata.name)
}

/** The name changes with the template. Returns undefined if the collector would have nothing to do. */
function buildCollectorPod(
  { metadata: { name, namespace, uid = '' }, spec }: DaemonSet,
  node: string,
  options: DaemonSetOptions,
): Applied<Pod> | undefined {
  const [first] = spec?.template.spec.containers ?? []
  const container = first && adaptContainer(first, node, options)
  if (!spec || !container) return undefined
  // The hub recognizes a DaemonSet's pod by these five characters.
  const suffix = BigInt(`0x${hash('sha256', JSON.stringify([uid, node, spec.template]))}`)
    .toString(36)
    .slice(-5)
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: `${name}-${suffix}`,
      namespace,
      labels: spec.template.metadata.labels,
      ownerReferences: [{ apiVersion: 'apps/v1', kind: 'DaemonSet', name, uid, controller: true }],
    },
    spec: { ...spec.template.spec, affinity: pinToNode(node), containers: [container] },
  }
}

function adaptContainer(
  container: Container,
  node: string,
  options: DaemonSetOptions,
): Container | undefined {
  const { env = [], args = [] } = container
  const collection = restrictConfiguration(env.find(({ name }) => name === COLLECTION)?.value ?? '', options)
  const agentPort = options.agentPorts.get(node)
  if (collection === undefined || agentPort === undefined) return undefined
  const values: Readonly<Record<string, string>> = {
    [COLLECTION]: collection,
    TRIBUTARY_AGENT_PORT: String(agentPort),
  }
  return {
    ...container,
    args: [...args, `--secrets-folder=${options.secretsDir}`],
    env: env.map((each) => (each.name in values ? { name: each.name, value: values[each.name] } : each)),
  }
}
