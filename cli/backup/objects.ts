// Reads and restores Kubernetes objects. A restore creates the missing ones and never changes an existing spec, so it
// can be repeated, and cannot roll an existing model back.
import { setTimeout as sleep } from 'node:timers/promises'
import { COPY_OF_LABEL, RESTORED_FROM_ANNOTATION } from '#crds/common/names.ts'
import { parseConfigMapUri } from '#crds/edge-model/edge-model.ts'
import { entryCurve } from '#crds/privacy-budget/account.ts'
import { describeUnit } from '#federation/privacy/unit.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { ApiError, isConflict } from '#operator/kube/errors.ts'
import { configMaps, namespaces } from '#operator/kube/resources.ts'
import { type KubeObject, type ResourceType, toKey } from '#operator/kube/types.ts'
import { planAccountWrite, toBudget } from '#operator/privacy-budget/ledger.ts'
import { writeAccount } from '#operator/privacy-budget/write.ts'
import * as kinds from '#operator/runtime/custom-resources.ts'
import { hasEnded } from '#operator/runtime/views.ts'
import { getErrorMessage } from '#util/errors.ts'
import { retryIf } from '#util/retry.ts'
import { canContinue, mergeAccounts } from './accounts.ts'
import { hasOldDefaults, inheritDefaults } from '#crds/federated-round/old-defaults.ts'

const { privacyBudgets, edgeModels, federatedRounds } = kinds
const OTHER_KINDS = [kinds.sites, privacyBudgets, kinds.deviceProfiles, edgeModels, kinds.campaignRecords]
/** In the order of a restore. Campaigns come last, so that none can start without its budget. */
export const OBJECT_TYPES: ResourceType<KubeObject>[] = [
  namespaces,
  configMaps,
  ...OTHER_KINDS,
  federatedRounds,
]
export const MAX_CONFLICTS = 10
/** Records can be large, and a response has a size limit. */
const PAGE_SIZE = 50

export const describeObject = ({ kind, metadata }: KubeObject): string => `${kind} ${toKey(metadata)}`
const isKind = <T extends KubeObject>(object: KubeObject, type: ResourceType<T>): object is T =>
  object.kind === type.kind

/** An installation may lack the CRDs of later releases. */
export async function listKind<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
): Promise<T[]> {
  return client.listAll(type, { limit: PAGE_SIZE }).catch((error: unknown) => {
    if (error instanceof ApiError && error.isNotFound) return []
    throw error
  })
}

/** The operator creates the copies of a retraining itself. */
export const isSaved = ({ metadata }: KubeObject): boolean =>
  metadata.deletionTimestamp === undefined && metadata.labels?.[COPY_OF_LABEL] === undefined

/** Returns the campaigns with all other objects, their namespaces and the models' ConfigMaps. */
export async function readObjects(client: KubeClient, campaigns: KubeObject[]): Promise<KubeObject[]> {
  const lists = await Promise.all(OTHER_KINDS.map((type) => listKind<KubeObject>(client, type)))
  const objects = [...lists.flat(), ...campaigns]
  const used = new Set(objects.map(({ metadata }) => metadata.namespace))
  const sources = new Map<string, KubeObject>()
  for (const { metadata, spec } of objects.filter((object) => isKind(object, edgeModels))) {
    const { name } = parseConfigMapUri(spec.source?.storageUri ?? '') ?? {}
    const source = name && (await client.get(configMaps, { namespace: metadata.namespace, name }))
    if (source) sources.set(toKey(source.metadata), source)
  }
  const spaces = (await client.listAll(namespaces)).filter(({ metadata }) => used.has(metadata.name))
  return [...spaces, ...sources.values(), ...objects]
}

/** With their old owners, Kubernetes would delete the objects as garbage. */
export function toManifest(object: KubeObject): KubeObject {
  const { status: _status, ...manifest } = object as KubeObject & { status?: unknown }
  const { name, namespace, labels, annotations, uid = '' } = object.metadata
  const metadata = { name, namespace, labels, annotations }
  if (!isKind(object, federatedRounds)) return { ...manifest, metadata }
  // An ended campaign would run again and spend its budget, unless the hub remembers that it completed.
  const spec = hasEnded(object) && { spec: { ...object.spec, suspend: true } }
  const origin = {
    ...annotations,
    ...inheritDefaults(hasOldDefaults(object)),
    [RESTORED_FROM_ANNOTATION]: uid,
  }
  return { ...manifest, ...spec, metadata: { ...metadata, annotations: origin } }
}

export interface ObjectPlan {
  /** In the order of their creation. */
  readonly missing: readonly KubeObject[]
  readonly existing: number
  /** For existing namespaces, the labels and annotations that they lack. */
  readonly patches: readonly KubeObject['metadata'][]
  /** The saved models with trained versions, whose name now belongs to a model with another history. */
  readonly replaced: readonly kinds.EdgeModelResource[]
}

export async function planObjects(client: KubeClient, saved: readonly KubeObject[]): Promise<ObjectPlan> {
  const plan = {
    missing: [] as KubeObject[],
    existing: 0,
    patches: [] as KubeObject['metadata'][],
    replaced: [] as kinds.EdgeModelResource[],
  }
  const getCreation = ({ metadata }: KubeObject): string => metadata.creationTimestamp ?? ''
  const sorted = saved.filter(isSaved).sort((a, b) => getCreation(a).localeCompare(getCreation(b)))
  for (const type of OBJECT_TYPES) {
    for (const object of sorted.filter(({ kind }) => kind === type.kind)) {
      const live = await client.get(type, object.metadata)
      if (live?.metadata.deletionTimestamp)
        throw new Error(
          `${describeObject(live)} is being deleted; wait until it is gone. If that needs the hub, first restore with --only volume,keys. Nothing was changed`,
        )
      if (live) plan.existing += 1
      else plan.missing.push(object)
      if (live && type === namespaces) plan.patches.push(...findLostMetadata(live, object))
      if (live && isTrainedModel(object) && hasOtherHistory(live, object)) plan.replaced.push(object)
    }
  }
  return plan
}

export const isTrainedModel = (object: KubeObject): object is kinds.EdgeModelResource =>
  isKind(object, edgeModels) && (object.status?.versions ?? []).some(({ version }) => version > 1)

/** The UID that a model's versions are signed for. */
export const getHistoryUid = ({ metadata, status }: kinds.EdgeModelResource): string =>
  status?.history?.uid ?? metadata.uid ?? ''

/** A model that the hub has not seen yet, as after an interrupted restore, still adopts the saved versions. */
function hasOtherHistory(live: KubeObject, saved: kinds.EdgeModelResource): boolean {
  const { uid } = (live as kinds.EdgeModelResource).status?.history ?? {}
  return uid !== undefined && uid !== getHistoryUid(saved)
}

function findLostMetadata(
  { metadata: live }: KubeObject,
  { metadata: saved }: KubeObject,
): KubeObject['metadata'][] {
  const findLost = (field: 'labels' | 'annotations') =>
    Object.fromEntries(Object.entries(saved[field] ?? {}).filter(([key]) => live[field]?.[key] === undefined))
  const patch = { name: live.name, labels: findLost('labels'), annotations: findLost('annotations') }
  return Object.keys({ ...patch.labels, ...patch.annotations }).length > 0 ? [patch] : []
}

/** What the user should know before this object is created. */
export function findCaveat(object: KubeObject): string | undefined {
  if (isKind(object, kinds.sites)) return 'may join again; delete it if you have revoked it since'
  if (isKind(object, edgeModels) && object.spec.rollout?.version !== undefined)
    return `has rollout.version ${object.spec.rollout.version}, so nodes with a newer version roll back`
  if (!isKind(object, federatedRounds)) return undefined
  if (hasEnded(object)) return 'had ended, and is suspended so that it does not run again'
  return object.spec.suspend ? undefined : 'was running, and restarts from round 1'
}

/** Returns the reason for each object that could not be created. */
export async function createObjects(client: KubeClient, plan: ObjectPlan): Promise<Map<KubeObject, string>> {
  for (const metadata of plan.patches) await client.mergePatch(namespaces, metadata, { metadata })
  const failures = new Map<KubeObject, string>()
  const modelNames = new Set<string>()
  for (const type of OBJECT_TYPES) {
    for (const object of plan.missing.filter(({ kind }) => kind === type.kind)) {
      const { namespace, name } = object.metadata
      const budget = [...failures.keys()].find(
        (each) => isKind(each, privacyBudgets) && each.metadata.namespace === namespace,
      )
      if (budget && type === federatedRounds) {
        failures.set(object, `it must not run without ${describeObject(budget)}`)
        continue
      }
      // The older of two models keeps their short name, and creation times have whole seconds.
      if (type === edgeModels && modelNames.has(name)) await sleep(1000)
      if (type === edgeModels) modelNames.add(name)
      await client.create(type, toManifest(object)).catch((error: unknown) => {
        failures.set(object, error instanceof ApiError ? error.detail : getErrorMessage(error))
      })
    }
  }
  return failures
}

/** Adds to existing budgets what only the backup has recorded. Returns the budgets that changed. */
export async function raiseAccounts(client: KubeClient, saved: readonly KubeObject[]): Promise<KubeObject[]> {
  const raised: KubeObject[] = []
  for (const budget of saved.filter((object) => isKind(object, privacyBudgets))) {
    await retryIf(isConflict, MAX_CONFLICTS, async () => {
      const live = await client.get(privacyBudgets, budget.metadata)
      if (!live || !budget.account) return
      if (live.spec.dataset !== budget.spec.dataset)
        throw new Error(
          `${describeObject(live)} limits the data set ${live.spec.dataset}, but ${budget.spec.dataset} in the backup; give it another name, and repeat the restore`,
        )
      if (!canContinue(live.spec, budget.spec, budget.account))
        throw new Error(
          `${describeObject(live)} protects ${describeUnit(live.spec)}, but ${describeUnit(budget.spec)} in the backup; give it another name, and repeat the restore`,
        )
      // The ledger has what a rollback dropped from an account.
      const present = toBudget(live, [])
      const merged = mergeAccounts(
        live.account && { ...live.account, ...present.ledger },
        { ...budget.account, ...toBudget(budget, []).ledger },
        (entry) => entryCurve(entry, entry.spent, live.spec.protects),
      )
      const [write] = planAccountWrite(present, merged)
      if (!write) return
      await writeAccount(client, write)
      raised.push(budget)
    })
  }
  return raised
}
