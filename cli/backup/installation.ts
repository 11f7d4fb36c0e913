// Finds the chart's workloads, stops and starts the hub, and gives access to its volume.
import type { Claim } from '#insights/diagnosis/hub-volume.ts'
import { setTimeout as sleep } from 'node:timers/promises'
import { GROUP } from '#crds/common/names.ts'
import { reviewOwnAccess } from '#operator/kube/access-review.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { execInPod } from '#operator/kube/exec.ts'
import { type Container, type Pod, type PodSpec, pods } from '#operator/kube/resources.ts'
import { type KubeObject, resourceType } from '#operator/kube/types.ts'
import { type ConnectionFlags, loadConnection } from '../cluster/connection.ts'
import { findSystemNamespace } from '../cluster/system.ts'
import type { Volume } from './volume.ts'

export interface Workload extends KubeObject {
  spec: { replicas?: number; template: { spec: PodSpec }; volumeClaimTemplates?: (KubeObject & Claim)[] }
  status?: {
    observedGeneration?: number
    replicas?: number
    updatedReplicas?: number
    readyReplicas?: number
  }
}

export interface BackupFlags extends ConnectionFlags {
  /** Seconds to wait for a pod; 0 waits forever. */
  timeout: number
}

export interface HubInstallation {
  readonly client: KubeClient
  readonly flags: BackupFlags
  readonly namespace: string
  /** The StatefulSet, as it was when the command started. */
  readonly hub: Workload
  readonly release: string
  readonly helmName: string
}

const defineWorkload = (kind: string) =>
  resourceType<Workload>({ apiVersion: 'apps/v1', kind, plural: `${kind.toLowerCase()}s`, namespaced: true })
export const WORKLOADS = {
  statefulSets: defineWorkload('StatefulSet'),
  deployments: defineWorkload('Deployment'),
}

export const OPERATOR = 'tributary-operator'
export const HUB_POD = 'tributary-hub-0'
export const HUB_CLAIM = 'data-tributary-hub-0'
/** On the StatefulSet while a restore has stopped the hub. */
export const RESTORING_ANNOTATION = `${GROUP}/restoring`
export const BACKUP_POD = 'tributary-backup'
export const RESTORE_POD = 'tributary-restore'
const NODE_PROGRAM = '/usr/local/bin/node'
const POLL_MS = 500
/** An abandoned pod releases the volume after a day. */
const IDLE_SCRIPT = "process.on('SIGTERM', () => process.exit()); setTimeout(() => {}, 86_400_000)"

/** Returns the chart's namespace. */
export async function checkRights(client: KubeClient, flags: BackupFlags): Promise<string> {
  const namespace = flags.namespace ?? (await findSystemNamespace(client))
  const rights = [
    { verb: 'create', resource: 'pods', subresource: 'exec' },
    { verb: 'list', resource: 'secrets' },
  ]
  for (const right of rights) {
    if (await reviewOwnAccess(client, { ...right, namespace })) continue
    const denied = `${right.verb} ${[right.resource, right.subresource].filter(Boolean).join('/')}`
    throw new Error(
      `a backup holds the keys, so you need an administrator's rights; you may not ${denied} in namespace ${namespace}`,
    )
  }
  return namespace
}

export const findHub = (client: KubeClient, namespace: string): Promise<Workload | undefined> =>
  client.get(WORKLOADS.statefulSets, { namespace, name: 'tributary-hub' })

export async function findInstallation(
  client: KubeClient,
  flags: BackupFlags,
  namespace: string,
): Promise<HubInstallation> {
  const hub = await findHub(client, namespace)
  if (!hub)
    throw new Error(
      `namespace ${namespace} has no hub; install the chart, or name its namespace with --namespace`,
    )
  const { 'app.kubernetes.io/version': release = '', 'app.kubernetes.io/instance': helmName = 'tributary' } =
    hub.metadata.labels ?? {}
  return { client, flags, namespace, hub, release, helmName }
}

/** @param findObstacle returns undefined once the wait is over */
export async function waitUntil(
  { flags }: HubInstallation,
  findObstacle: () => Promise<string | undefined>,
): Promise<void> {
  const deadline =
    flags.timeout > 0 ? AbortSignal.timeout(Math.min(flags.timeout * 1000, 2 ** 31 - 1)) : undefined
  for (let obstacle = await findObstacle(); obstacle !== undefined; obstacle = await findObstacle()) {
    if (deadline?.aborted) throw new Error(`after ${flags.timeout} s, ${obstacle}`)
    await sleep(POLL_MS)
  }
}

export async function waitForPod(installation: HubInstallation, name: string): Promise<void> {
  const { client, namespace } = installation
  await waitUntil(installation, async () => {
    const { conditions = [], containerStatuses = [] } =
      (await client.get(pods, { namespace, name }))?.status ?? {}
    if (containerStatuses[0]?.ready) return undefined
    const cause =
      containerStatuses[0]?.state?.waiting?.reason ?? conditions.find(({ message }) => message)?.message
    return `pod ${namespace}/${name} is not ready${cause ? `: ${cause}` : ''}`
  })
}

export async function removePod(installation: HubInstallation, name: string): Promise<void> {
  const { client, namespace } = installation
  await waitUntil(installation, async () =>
    (await client.delete(pods, { namespace, name })) ? `pod ${namespace}/${name} has not stopped` : undefined,
  )
}

export async function setHubStopped({ client, hub }: HubInstallation, isStopped: boolean): Promise<void> {
  await client.mergePatch(WORKLOADS.statefulSets, hub.metadata, {
    metadata: { annotations: { [RESTORING_ANNOTATION]: isStopped ? 'true' : null } },
    spec: { replicas: isStopped ? 0 : 1 },
  })
}

export function findDataVolume({ hub }: HubInstallation): NonNullable<PodSpec['volumes']>[number] {
  const claimed = { name: 'data', persistentVolumeClaim: { claimName: HUB_CLAIM } }
  return hub.spec.template.spec.volumes?.find(({ name }) => name === 'data') ?? claimed
}

function getHubContainer({ hub }: HubInstallation): Container & { root: string } {
  const container = hub.spec.template.spec.containers.find(({ name }) => name === 'hub')
  const root = container?.volumeMounts?.find(({ name }) => name === 'data')?.mountPath
  if (!container || !root)
    throw new Error('the StatefulSet tributary-hub has no container hub with a volume data')
  return { ...container, root }
}

export function accessVolume(installation: HubInstallation, pod: string): Volume {
  const { flags, namespace } = installation
  const { name: container, root } = getHubContainer(installation)
  const { config } = loadConnection(flags)
  return {
    root,
    startNode: (args) => execInPod(config, { namespace, pod, container }, [NODE_PROGRAM, ...args]),
  }
}

/** Mounts the volume of a stopped hub in a pod with the hub's image and placement, but without its keys and token. */
export async function mountVolume(
  installation: HubInstallation,
  name: string,
): Promise<Volume & AsyncDisposable> {
  const { client, namespace, hub } = installation
  const { root, image, imagePullPolicy, securityContext, resources } = getHubContainer(installation)
  const { spec } = hub.spec.template
  const container = { name: 'hub', image, imagePullPolicy, securityContext, resources }
  const command = [NODE_PROGRAM, '--eval', IDLE_SCRIPT]
  const pod: Pod = {
    apiVersion: pods.apiVersion,
    kind: pods.kind,
    metadata: { namespace, name },
    spec: {
      ...spec,
      automountServiceAccountToken: false,
      restartPolicy: 'Never',
      // A cordon keeps a moving hub from starting before its volume is restored.
      tolerations: [
        ...(spec.tolerations ?? []),
        { key: 'node.kubernetes.io/unschedulable', operator: 'Exists' },
      ],
      volumes: [findDataVolume(installation)],
      containers: [{ ...container, command, volumeMounts: [{ name: 'data', mountPath: root }] }],
    },
  }
  await removePod(installation, name)
  await client.create(pods, pod)
  const remove = async (): Promise<void> => {
    await client.delete(pods, pod.metadata).catch(() => false)
  }
  await waitForPod(installation, name).catch(async (error: unknown) => {
    await remove()
    throw error
  })
  return { ...accessVolume(installation, name), [Symbol.asyncDispose]: remove }
}
