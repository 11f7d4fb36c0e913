// Enqueues ("wakes") the objects that a change affects. Changes of nodes and models do not wake finished campaigns. The
// exception is a campaign that was edited after it ended, which is woken when its model changes.
import { findCondition } from '#crds/common/find-condition.ts'
import { listModelNames } from '#crds/device-profile/device-profile.ts'
import { getZoneSettings } from '#crds/federated-round/hierarchy.ts'
import { LABELS } from '#crds/common/names.ts'
import { Change_Kind as ChangeKind } from '#federation/wire/generated/tributary.ts'
import type { Change as HubChange } from '#federation/wire/generated/tributary.ts'
import type { Caches } from './caches.ts'
import { isConditionTrue } from './conditions.ts'
import { hasNameConflict } from '../edge-model/name-conflict.ts'
import type { HubListener } from '../hub-client/hub-client.ts'
import type { Change, ReadonlyCache } from '../kube/cache.ts'
import type { WorkQueue } from '../kube/queue.ts'
import type { Node, Pod } from '../kube/resources.ts'
import { toKey } from '../kube/types.ts'
import type { KubeObject, ObjectRef } from '../kube/types.ts'
import { orphanKey } from './orphans.ts'
import {
  type CustomResource,
  type DeviceProfileResource,
  type FederatedRoundResource,
  sites,
} from './custom-resources.ts'
import { matchesSelector } from './selector.ts'
import { affectsModels } from './system-pods.ts'
import { hasEnded } from './views.ts'
import { wakeOnGuarantees } from './wake-guarantees.ts'
import { listProfileNames } from '#crds/federated-round/spec-access.ts'

export interface Queues {
  campaigns: WorkQueue
  models: WorkQueue
  profiles: WorkQueue
  orphans: WorkQueue
  sites?: WorkQueue | undefined
}

type Labels = Readonly<Record<string, string>>

const BATCH_DELAY_MS = 5_000
const POD_BATCH_DELAY_MS = 1_000
/**
 * How long to batch changes of Sites. All Sites change at once when a campaign is offered, and each resulting reconcile
 * reads all Sites. Without batching, the work would grow with the square of the number of Sites.
 */
const SITE_BATCH_DELAY_MS = 1_000
/** Delay between losing the hub and updating the profiles' status. A restarting hub is usually back by then. */
const HUB_OUTAGE_MS = 15_000

/** Enqueues every object, then subscribes to the caches. Returns the unsubscribe function. */
export function wakeOnChanges(caches: Caches, queues: Queues): () => void {
  wakeAll(caches, queues)
  for (const pod of caches.pods.values()) checkOwnerless(queues, pod)
  const subscriptions = [
    ...wakeOnGuarantees(caches, queues),
    caches.campaigns.subscribe((change) => {
      queues.campaigns.add(change.key)
      wakeRetraining(caches, queues, change)
      wakeOnWithheld(queues, change)
      if (change.type === 'deleted' && change.object.metadata.deletionTimestamp === undefined)
        queues.orphans.add(orphanKey('campaign', change.object.metadata))
    }),
    caches.models.subscribe((change) => {
      queues.models.add(change.key)
      const { namespace, name } = change.object.metadata
      if (!affectsOthers(change)) return
      // The cached object does not show whether our finalizer ran, so check every deletion for orphans.
      if (change.type === 'deleted') queues.orphans.add(orphanKey('model', change.object.metadata))
      wakeNameConflicts(caches, queues, { namespace, name })
      // Also wake campaigns that were edited after they ended: their warning depends on the model's spec.retraining.
      for (const each of caches.campaigns.values())
        if (usesModel(each, { namespace, name }) && (!hasEnded(each) || findCondition(each, 'SpecApplied')))
          queues.campaigns.add(toKey(each.metadata))
      for (const { metadata, spec } of caches.profiles.values())
        if (metadata.namespace === namespace && listModelNames(spec).includes(name))
          queues.profiles.add(toKey(metadata))
    }),
    caches.profiles.subscribe((change) => {
      queues.profiles.addAfter(change.key, affectsOthers(change) ? 0 : BATCH_DELAY_MS)
      checkTwins(queues, change)
      const { namespace, name } = change.object.metadata
      if (!affectsOthers(change)) return
      wakeCampaigns(
        caches,
        queues,
        ({ metadata, spec }) => metadata.namespace === namespace && listProfileNames(spec).includes(name),
      )
      // A model's plan lists the conversions of its nodes' profiles.
      for (const { metadata } of caches.models.values())
        if (metadata.namespace === namespace) queues.models.add(toKey(metadata))
    }),
    caches.nodes.subscribe((change) => {
      wakeOnNode(caches, queues, change)
    }),
    caches.ownPods.subscribe((change) => {
      if (!affectsModels(change)) return
      // Many agent pods often change at once, so batch the reconciles. A plan should arrive before a pod's successor does.
      const delayMs = change.object.metadata.deletionTimestamp ? POD_BATCH_DELAY_MS : BATCH_DELAY_MS
      for (const { metadata } of caches.models.values()) queues.models.addAfter(toKey(metadata), delayMs)
    }),
    caches.daemonSets.subscribe(({ object }) => {
      const { namespace, ownerReferences = [] } = object.metadata
      for (const { kind, name } of ownerReferences)
        if (kind === 'DeviceProfile') queues.profiles.add(toKey({ namespace, name }))
    }),
    caches.pods.subscribe((change) => {
      wakeOnPod(caches, queues, change)
    }),
  ]
  return () => {
    for (const unsubscribe of subscriptions) unsubscribe()
  }
}

function checkTwins(queues: Queues, { type, object }: Change<DeviceProfileResource>): void {
  if (type === 'deleted' && object.status?.twins) queues.orphans.add(orphanKey('profile', object.metadata))
}

function wakeOnPod(caches: Caches, queues: Queues, { type, object }: Change<Pod>): void {
  const { namespace, labels } = object.metadata
  wakeProfile(caches, queues, { namespace, uid: labels?.[LABELS.deviceProfile] })
  const owner = object.metadata.ownerReferences?.find((reference) => reference.kind === 'FederatedRound')
  if (!owner) {
    if (type === 'added') checkOwnerless(queues, object)
    return
  }
  const key = toKey({ namespace: object.metadata.namespace, name: owner.name })
  // A deleted pod may need replacing, so reconcile at once. Other changes come in bursts, so batch them.
  queues.campaigns.addAfter(key, type === 'deleted' ? 0 : POD_BATCH_DELAY_MS)
}

/** The garbage collector deletes pods whose owner is gone. It ignores pods that were restored without an owner. */
function checkOwnerless(
  queues: Queues,
  { metadata: { namespace, labels, ownerReferences = [] } }: Pod,
): void {
  const uid = labels?.[LABELS.federatedRound]
  if (uid !== undefined && ownerReferences.length === 0)
    queues.orphans.add(orphanKey('pods', { namespace, name: '', uid }))
}

function wakeAll(caches: Caches, queues: Queues): void {
  const add = (cache: ReadonlyCache<KubeObject>, queue: WorkQueue): void => {
    for (const { metadata } of cache.values()) queue.add(toKey(metadata))
  }
  add(caches.campaigns, queues.campaigns)
  add(caches.models, queues.models)
  add(caches.profiles, queues.profiles)
  if (queues.sites) add(caches.sites, queues.sites)
}

export function wakeOnHubChanges(caches: Caches, queues: Queues): HubListener {
  return {
    onChange: (change) => {
      if (change.kind === ChangeKind.CAMPAIGN) wakeCampaign(caches, queues, change)
      else if (change.kind === ChangeKind.PROFILE) wakeProfile(caches, queues, change)
      else if (change.kind === ChangeKind.SITE) queues.sites?.add(change.name)
      else wakeModel(caches, queues, change)
    },
    // Collectors report through the hub. Without this wake-up, a profile's status would not show that the hub is down.
    onDisconnect: () => {
      for (const { metadata, spec } of caches.profiles.values())
        if (spec.sensors?.length) queues.profiles.addAfter(toKey(metadata), HUB_OUTAGE_MS)
    },
    // Enqueue everything, because the hub missed any objects that were created or deleted during the outage.
    onReconnect: () => {
      wakeAll(caches, queues)
    },
  }
}

function wakeCampaign({ campaigns }: Caches, queues: Queues, change: HubChange): void {
  const { namespace, name, uid } = change
  const known = campaigns.get({ namespace, name })
  if (known) queues.campaigns.add(toKey({ namespace, name }))
  if (known?.metadata.uid !== uid) queues.orphans.add(orphanKey('campaign', change))
}

/** Agents report often, so a campaign is enqueued only while it publishes or waits for model admission. */
function wakeModel(caches: Caches, queues: Queues, change: HubChange): void {
  const model = { namespace: change.namespace, name: change.name }
  const known = caches.models.get(model)
  if (known) queues.models.add(toKey(model))
  if (known?.metadata.uid !== change.uid) queues.orphans.add(orphanKey('model', change))
  wakeCampaigns(caches, queues, (campaign) => {
    const { phase, conditions } = campaign.status ?? {}
    return (
      usesModel(campaign, model) && (phase === 'Publishing' || !isConditionTrue(conditions, 'ModelReady'))
    )
  })
}

/** Enqueues every model that has the changed model's serving name, so that each reports the conflict. */
function wakeNameConflicts({ models }: Caches, queues: Queues, changed: ObjectRef): void {
  for (const { metadata } of models.values())
    if (hasNameConflict(changed, metadata)) queues.models.add(toKey(metadata))
}

/** Collectors report constantly, so the reconciles are batched. */
function wakeProfile(
  { profiles }: Caches,
  queues: Queues,
  { namespace, name = '', uid }: { namespace?: string | undefined; name?: string; uid: string | undefined },
): void {
  if (uid === undefined) return
  // The hub names only a profile of which it has twins.
  if (name !== '' && profiles.get({ namespace, name })?.metadata.uid !== uid)
    queues.orphans.add(orphanKey('profile', { namespace, name, uid }))
  for (const { metadata } of profiles.values())
    if (metadata.uid === uid && metadata.namespace === namespace)
      queues.profiles.addAfter(toKey(metadata), BATCH_DELAY_MS)
}

/** Enqueues the objects that select the node now or selected it before the change. */
function wakeOnNode(caches: Caches, queues: Queues, change: Change<Node>): void {
  const nodes = change.type === 'modified' ? [change.object, change.previous] : [change.object]
  const delayMs = change.object.kind === sites.kind && change.type !== 'deleted' ? SITE_BATCH_DELAY_MS : 0
  const isSelected = (by: (labels: Labels) => boolean): boolean =>
    nodes.some(({ metadata }) => by(metadata.labels ?? {}))
  for (const { metadata, spec } of caches.models.values()) {
    const { serving } = spec
    if (serving && isSelected((labels) => matchesSelector(serving.nodeSelector, labels)))
      queues.models.addAfter(toKey(metadata), delayMs)
  }
  for (const { metadata, spec } of caches.profiles.values())
    if (isSelected((labels) => matchesSelector(spec.nodeSelector, labels)))
      queues.profiles.addAfter(toKey(metadata), delayMs)
  const isAffected = (campaign: FederatedRoundResource): boolean =>
    isSelected((labels) => dependsOnNode(campaign, labels, caches))
  wakeCampaigns(caches, queues, isAffected, delayMs)
}

function dependsOnNode(
  { metadata, spec }: FederatedRoundResource,
  labels: Labels,
  { profiles }: Caches,
): boolean {
  // An edge controller can run on any node of its zone.
  const zoneLabel = getZoneSettings(spec.hierarchy)?.nodeLabel
  if (zoneLabel !== undefined && labels[zoneLabel] !== undefined) return true
  const mayTrain = matchesSelector(spec.participants.nodeSelector, labels)
  return (mayTrain ? listProfileNames(spec) : (spec.evaluators?.profiles ?? [])).some((name) => {
    const profile = profiles.get({ namespace: metadata.namespace, name })
    return profile !== undefined && matchesSelector(profile.spec.nodeSelector, labels)
  })
}

/** A model with automatic retraining depends on which campaigns exist and whether they have finished. */
/** A model warns while a result of one of its campaigns is withheld. */
function wakeOnWithheld(queues: Queues, change: Change<FederatedRoundResource>): void {
  const { metadata, spec } = change.object
  const before = change.type === 'modified' ? findCondition(change.previous, 'Improved') : undefined
  if (spec.modelRef && before?.message !== findCondition(change.object, 'Improved')?.message)
    queues.models.add(toKey({ namespace: metadata.namespace, name: spec.modelRef.name }))
}

function wakeRetraining({ models }: Caches, queues: Queues, change: Change<FederatedRoundResource>): void {
  if (
    change.type === 'modified' &&
    !affectsOthers(change) &&
    hasEnded(change.object) === hasEnded(change.previous)
  )
    return
  const { metadata, spec } = change.object
  for (const {
    metadata: model,
    spec: { retraining },
  } of models.values()) {
    const reads = retraining?.federatedRoundRef.name === metadata.name || spec.modelRef?.name === model.name
    if (retraining && reads && model.namespace === metadata.namespace) queues.models.add(toKey(model))
  }
}

function wakeCampaigns(
  { campaigns }: Caches,
  queues: Queues,
  predicate: (campaign: FederatedRoundResource) => boolean,
  delayMs = 0,
): void {
  for (const campaign of campaigns.values())
    if (!hasEnded(campaign) && predicate(campaign))
      queues.campaigns.addAfter(toKey(campaign.metadata), delayMs)
}

function usesModel({ metadata, spec }: FederatedRoundResource, model: ObjectRef): boolean {
  return metadata.namespace === model.namespace && spec.modelRef?.name === model.name
}

/** Whether the change matters to other objects. A status update does not. */
export function affectsOthers(change: Change<CustomResource<unknown, unknown>>): boolean {
  if (change.type !== 'modified') return true
  const { object, previous } = change
  const wasDeleted = object.metadata.deletionTimestamp !== previous.metadata.deletionTimestamp
  return wasDeleted || object.metadata.generation !== previous.metadata.generation
}
