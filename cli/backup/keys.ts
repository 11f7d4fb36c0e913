// Reads and restores the keys' Secrets, and restarts the programs that use them.
import { GROUP, LABELS, RESTORED_FROM_ANNOTATION } from '#crds/common/names.ts'
import { TWINS_TLS_SECRET } from '#federation/wire/twins-api.ts'
import { HUB_TLS_SECRET, SIGNING_SECRET } from '#operator/bootstrap/keyring.ts'
import { CERTIFICATE_KEY_SECRET } from '#operator/bootstrap/trust.ts'
import { isConflict } from '#operator/kube/errors.ts'
import { nodes, pods, type Secret, secrets } from '#operator/kube/resources.ts'
import { toNodeView } from '#operator/runtime/views.ts'
import { retryIf } from '#util/retry.ts'
import { toSortedJson } from '#util/sorted-json.ts'
import { type HubInstallation, OPERATOR, waitUntil, WORKLOADS } from './installation.ts'
import { MAX_CONFLICTS, toManifest } from './objects.ts'
import { getHubAddress } from './placement.ts'

const KEY_SECRETS = [SIGNING_SECRET, HUB_TLS_SECRET, CERTIFICATE_KEY_SECRET, TWINS_TLS_SECRET]
/** On a restored Secret until its users have restarted, so that a repeated restore finishes that. */
const PENDING_ANNOTATION = `${GROUP}/restart-pending`

const AGENT_SELECTOR = `app.kubernetes.io/name=tributary,${LABELS.component} in (agent,agent-fetcher)`

export type KeyLocation = Pick<HubInstallation, 'client' | 'namespace'>

export interface KeyPlan {
  readonly restored: readonly Secret[]
  /** The names of Secrets that were rotated or renewed after the backup. */
  readonly newer: readonly string[]
}

export async function readKeys({ client, namespace }: KeyLocation): Promise<Secret[]> {
  const found = await Promise.all(KEY_SECRETS.map((name) => client.get(secrets, { namespace, name })))
  return found.filter((secret) => secret !== undefined)
}

/** @param replacesNewer true to restore even the keys that a rotation has retired */
export async function planKeys(
  installation: KeyLocation,
  saved: readonly Secret[],
  replacesNewer: boolean,
): Promise<KeyPlan> {
  const present = await readKeys(installation)
  const plan = { restored: [] as Secret[], newer: [] as string[] }
  for (const secret of saved) {
    const { name, uid } = secret.metadata
    const live = present.find(({ metadata }) => metadata.name === name)
    const isSame = toSortedJson(live?.data ?? {}) === toSortedJson(secret.data ?? {})
    if (isSame && !live?.metadata.annotations?.[PENDING_ANNOTATION]) continue
    if (!isSame && live && descendsFrom(live, uid) && !replacesNewer) plan.newer.push(name)
    else plan.restored.push(secret)
  }
  return plan
}

/** A rotation keeps both the object and its annotations. */
const descendsFrom = ({ metadata }: Secret, uid = ''): boolean =>
  metadata.uid === uid || metadata.annotations?.[RESTORED_FROM_ANNOTATION] === uid

export async function writeKeys({ client, namespace }: KeyLocation, { restored }: KeyPlan): Promise<void> {
  for (const secret of restored) {
    const { name, uid = '' } = secret.metadata
    // The operator of a new installation may be creating the same Secret.
    await retryIf(isConflict, MAX_CONFLICTS, async () => {
      const live = await client.get(secrets, { namespace, name })
      const { metadata, ...rest } = live ?? toManifest(secret)
      const annotations = {
        ...metadata.annotations,
        [PENDING_ANNOTATION]: 'true',
        [RESTORED_FROM_ANNOTATION]: uid,
      }
      const written = { ...rest, metadata: { ...metadata, namespace, annotations }, data: secret.data }
      await (live ? client.replace(secrets, written) : client.create(secrets, written))
    })
  }
}

/** Restarts the operator first, because it publishes the keys that the others read. */
export async function restartKeyUsers(
  installation: HubInstallation,
  plan: KeyPlan,
  nowMs: number,
): Promise<void> {
  const { client, namespace } = installation
  const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date(nowMs).toISOString() }
  const restart = { spec: { template: { metadata: { annotations } } } }
  await client.mergePatch(WORKLOADS.deployments, { namespace, name: OPERATOR }, restart)
  await waitForOperator(installation)
  await replaceAgents(installation)
  for (const pod of await listManagedPods(installation)) await client.delete(pods, pod.metadata)
  await clearPending(installation, plan)
}

/**
 * An agent with another key reports no version, so the hub would send it an older one. A rolling restart would leave
 * such agents running when the hub starts.
 */
async function replaceAgents(installation: HubInstallation): Promise<void> {
  const { client, namespace } = installation
  const list = () => client.listAll(pods, { namespace, labelSelector: AGENT_SELECTOR })
  const old = new Map((await list()).map(({ metadata }) => [metadata.uid, metadata]))
  for (const metadata of old.values()) await client.delete(pods, metadata)
  const ready = (await client.listAll(nodes)).filter((node) => toNodeView(node).ready === 'True')
  const readyNames = new Set(ready.map(({ metadata }) => metadata.name))
  await waitUntil(installation, async () => {
    const left = (await list()).find(
      ({ metadata, spec }) => old.has(metadata.uid) && readyNames.has(spec?.nodeName ?? ''),
    )
    return left && `pod ${namespace}/${left.metadata.name} has not stopped`
  })
}

export async function clearPending({ client, namespace }: KeyLocation, { restored }: KeyPlan): Promise<void> {
  const done = { metadata: { annotations: { [PENDING_ANNOTATION]: null } } }
  for (const { metadata } of restored)
    await client.mergePatch(secrets, { namespace, name: metadata.name }, done)
}

/** Deletes the operator's pods that have an earlier address of the hub, and returns their number. */
export async function replaceMisdirectedPods(
  installation: HubInstallation,
  address: string,
): Promise<number> {
  const stale = (await listManagedPods(installation)).filter(
    ({ spec }) => (getHubAddress(spec) ?? address) !== address,
  )
  if (stale.length > 0) await waitForOperator(installation)
  for (const { metadata } of stale) await installation.client.delete(pods, metadata, { uid: metadata.uid })
  return stale.length
}

const listManagedPods = ({ client }: HubInstallation) =>
  client.listAll(pods, { labelSelector: `${LABELS.managedBy}=tributary` })

async function waitForOperator(installation: HubInstallation): Promise<void> {
  const { client, namespace } = installation
  await waitUntil(installation, async () => {
    const {
      metadata,
      spec,
      status = {},
    } = (await client.get(WORKLOADS.deployments, { namespace, name: OPERATOR })) ?? {}
    const counts = [status.replicas, status.updatedReplicas, status.readyReplicas]
    const isCurrent = status.observedGeneration === metadata?.generation
    return isCurrent && counts.every((count = 0) => count === spec?.replicas)
      ? undefined
      : 'the operator has not restarted'
  })
}
