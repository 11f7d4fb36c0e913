// Cleans up campaigns, models, twins and pods whose custom resource is gone, after a forced finalizer removal or a
// cluster restore. Confirms with the API server first, because the cache may be stale.
import { HELM_TEST_NAME, LABELS, RESTORED_FROM_ANNOTATION } from '#crds/common/names.ts'
import { type Change, TwinPlan } from '#federation/wire/generated/tributary.ts'
import type { DeletedCampaigns } from './deleted-campaigns.ts'
import type { HubClient } from '../hub-client/hub-client.ts'
import type { KubeClient } from '../kube/api.ts'
import type { ReconcileResult } from '../kube/controller.ts'
import { pods } from '../kube/resources.ts'
import type { Key, Logger } from '../kube/types.ts'
import { deviceProfiles, edgeModels, federatedRounds } from './custom-resources.ts'

export interface OrphanContext {
  client: KubeClient
  hub: HubClient
  deleted: Pick<DeletedCampaigns, 'uids' | 'add'>
  now: () => number
  /** Saves the rounds that the hub is about to delete. */
  beforeDrop?: (campaign: Orphan) => Promise<void>
  log: Logger
}

type Orphan = Pick<Change, 'namespace' | 'name' | 'uid'>

const HANDLERS = { campaign: dropCampaign, model: reportModel, pods: deletePods, profile: dropTwins }
type OrphanKind = keyof typeof HANDLERS

/** Work queue key. Kubernetes names cannot contain a slash. */
export function orphanKey(
  kind: OrphanKind,
  { namespace, name, uid }: { namespace?: string | undefined; name: string; uid?: string | undefined },
): Key {
  return [kind, namespace, name, uid].join('/')
}

/** Does nothing if the object still exists, because its reconciler is then responsible. */
export async function handleOrphan(context: OrphanContext, key: Key): Promise<ReconcileResult> {
  const [kind, namespace = '', name = '', uid = ''] = key.split('/')
  await HANDLERS[kind as OrphanKind](context, { namespace, name, uid })
  return {}
}

async function dropCampaign(context: OrphanContext, orphan: Orphan): Promise<void> {
  const { client, hub, deleted, log } = context
  const { namespace, name, uid } = orphan
  const found = await client.get(federatedRounds, { namespace, name })
  if (found?.metadata.uid === uid) return
  await context.beforeDrop?.(orphan)
  if (name === HELM_TEST_NAME) await deleted.add(uid, context.now())
  log.info(orphan, 'deleting orphaned campaign from the hub: its FederatedRound no longer exists')
  // A campaign is not an orphan if it was deleted normally while the hub was down.
  // A restore undoes that deletion.
  const isRestored = found?.metadata.annotations?.[RESTORED_FROM_ANNOTATION] === uid
  await hub.deleteCampaign(uid, { orphaned: isRestored || !(await deleted.uids()).includes(uid) })
}

/** Backup tools restore pods without owner references, so the garbage collector does not delete those pods. */
async function deletePods({ client, log }: OrphanContext, { namespace, uid }: Orphan): Promise<void> {
  const campaigns = await client.listAll(federatedRounds, { namespace })
  if (campaigns.some(({ metadata }) => metadata.uid === uid)) return
  const labelSelector = `${LABELS.managedBy}=tributary,${LABELS.federatedRound}=${uid}`
  for (const { metadata } of await client.listAll(pods, { namespace, labelSelector })) {
    if (metadata.deletionTimestamp !== undefined) continue
    log.info(
      { namespace, pod: metadata.name, uid },
      'deleting orphaned pod: its FederatedRound no longer exists',
    )
    await client.delete(pods, { namespace, name: metadata.name }, { uid: metadata.uid ?? '' })
  }
}

/** Notifies the hub that an EdgeModel is gone. Except for `helm test`, the hub keeps the model's data for a restore. */
async function reportModel({ client, hub }: OrphanContext, { namespace, name, uid }: Orphan): Promise<void> {
  const found = await client.get(edgeModels, { namespace, name })
  if (found?.metadata.uid === uid) return
  await (name === HELM_TEST_NAME ? hub.deleteModel(uid) : hub.orphanModel(uid))
}

/** A DeviceProfile has no finalizer, so this also follows an ordinary deletion. */
async function dropTwins({ client, hub }: OrphanContext, { namespace, name, uid }: Orphan): Promise<void> {
  const found = await client.get(deviceProfiles, { namespace, name })
  if (found?.metadata.uid !== uid) await hub.applyTwinPlan(TwinPlan.create({ namespace, name, uid }))
}
