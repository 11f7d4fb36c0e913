// An in-memory object store with the API server semantics that the operator relies on: resource versions,
// preconditions, generations, finalizers and graceful pod deletion. It does not validate schemas or require namespaces
// to exist.
import { API_VERSION } from '#crds/common/names.ts'
import { formatTimestamp } from '#operator/runtime/conditions.ts'
import type { DeleteOptions } from '#operator/kube/api.ts'
import { equalValues } from '#operator/kube/compare.ts'
import { objectPath } from '#operator/kube/paths.ts'
import type { KubeObject, ObjectMeta, ObjectRef, ResourceType } from '#operator/kube/types.ts'
import type { Clock } from '#util/clock.ts'
import { hasSameOwners } from './fields.ts'
import type { Fields, Owned } from './fields.ts'
import { History } from './history.ts'
import { alreadyExists, conflict, invalid, notFound } from './errors.ts'

type Type = ResourceType<KubeObject>

interface StoredObject extends KubeObject {
  metadata: ObjectMeta & { deletionGracePeriodSeconds?: number | undefined }
}

export interface Entry extends Owned {
  type: Type
  object: StoredObject
}

/** Identifies the object to write. A UID or resourceVersion, if given, must match the stored object. */
export type Target = Pick<ObjectMeta, 'name' | 'namespace' | 'uid' | 'resourceVersion'>

export interface StoreOptions {
  clock: Clock
  newUid: (type: Type, ref: ObjectRef) => string
  /** Number of changes kept for resuming watches. Defaults to 1000. */
  history?: number | undefined
}

export class ObjectStore {
  readonly history: History
  readonly clock: Clock
  readonly #newUid: StoreOptions['newUid']
  readonly #entries = new Map<string, Entry>()

  constructor({ clock, newUid, history = 1000 }: StoreOptions) {
    this.clock = clock
    this.#newUid = newUid
    this.history = new History(history)
  }

  get(type: Type, ref: ObjectRef): KubeObject | undefined {
    return structuredClone(this.#entries.get(objectPath(type, ref))?.object)
  }

  /** Returns all objects of the type as [path, object] pairs, sorted by path. */
  listEntries({ apiVersion, plural }: Type): [string, KubeObject][] {
    return [...this.#entries]
      .filter(([, { type }]) => type.plural === plural && type.apiVersion === apiVersion)
      .map(([path, { object }]): [string, KubeObject] => [path, object])
      .sort(([a], [b]) => (a < b ? -1 : 1))
  }

  create(type: Type, ref: ObjectRef, initial: Owned): KubeObject {
    if (this.#entries.has(objectPath(type, ref))) throw alreadyExists(type, ref.name)
    const metadata: ObjectMeta = {
      name: ref.name,
      namespace: ref.namespace,
      uid: this.#newUid(type, ref),
      creationTimestamp: formatTimestamp(this.clock.now()),
      ...(hasGeneration(type) && { generation: 1 }),
    }
    return this.#put({ type, ...initial, object: buildObject(type, metadata, initial.fields) })
  }

  /** Updates the target object. Removing the last finalizer of a terminating object deletes it. */
  update(type: Type, target: Target, change: (before: Entry) => Owned): KubeObject {
    const before = this.#find(type, target)
    if (!before) throw notFound(type, target.name)
    const after = change(before)
    const object = buildObject(type, getServerMetadata(before.object), after.fields)
    assertNoNewFinalizers(type, before.object, object)
    if (equalValues(object, before.object) && hasSameOwners(after.owners, before.owners))
      return structuredClone(object)
    if (hasGeneration(type) && !equalValues(getDesiredState(after.fields), getDesiredState(before.fields)))
      object.metadata.generation = (object.metadata.generation ?? 0) + 1
    if (canRemove(object.metadata)) {
      this.#remove(before)
      return object
    }
    return this.#put({ type, ...after, object })
  }

  /** Returns false if the object does not exist or has a different UID. */
  delete(type: Type, ref: ObjectRef, options: DeleteOptions): boolean {
    const { uid, resourceVersion } = options
    const entry = this.#entries.get(objectPath(type, ref))
    if (!entry || (uid !== undefined && uid !== entry.object.metadata.uid)) return false
    this.#find(type, { ...ref, resourceVersion })
    const { metadata } = entry.object
    const grace = getGracePeriod(entry.object, options)
    if (metadata.deletionTimestamp && grace >= (metadata.deletionGracePeriodSeconds ?? 0)) return true
    const deleted = {
      ...metadata,
      deletionTimestamp: formatTimestamp(this.clock.now() + grace * 1000),
      deletionGracePeriodSeconds: grace,
      ...(metadata.generation && { generation: metadata.generation + 1 }),
    }
    if (canRemove(deleted)) this.#remove(entry)
    else this.#put({ ...entry, object: { ...entry.object, metadata: deleted } })
    return true
  }

  #find(type: Type, target: Target): Entry | undefined {
    const entry = this.#entries.get(objectPath(type, target))
    const { uid, resourceVersion } = entry?.object.metadata ?? {}
    if (entry && target.uid !== undefined && target.uid !== uid) {
      const detail = `Precondition failed: UID in precondition: ${target.uid}, UID in object meta: ${uid ?? ''}`
      throw conflict(type, target.name, detail)
    }
    if (entry && target.resourceVersion !== undefined && target.resourceVersion !== resourceVersion)
      throw conflict(type, target.name, MODIFIED)
    return entry
  }

  #put(entry: Entry): KubeObject {
    const path = objectPath(entry.type, entry.object.metadata)
    const metadata = { ...entry.object.metadata, resourceVersion: String(this.history.next) }
    const object = { ...entry.object, metadata }
    const before = this.#entries.get(path)?.object
    this.#entries.set(path, { ...entry, object })
    this.history.add(entry.type, before, object)
    return structuredClone(object)
  }

  #remove({ type, object }: Entry): void {
    this.#entries.delete(objectPath(type, object.metadata))
    this.history.add(type, object, undefined)
  }
}

const MODIFIED = 'the object has been modified; please apply your changes to the latest version and try again'

/** Only Tributary's kinds get a generation here, because the operator never reads the generation of other kinds. */
function hasGeneration({ apiVersion }: Type): boolean {
  return apiVersion === API_VERSION
}

/** Returns the fields whose changes increment the generation: everything except metadata and status. */
function getDesiredState(fields: Fields): Fields {
  return { ...fields, metadata: undefined, status: undefined }
}

function buildObject({ apiVersion, kind }: Type, metadata: ObjectMeta, fields: Fields): StoredObject {
  const given = fields['metadata'] as Partial<ObjectMeta> | undefined
  return structuredClone({ ...fields, apiVersion, kind, metadata: { ...given, ...metadata } })
}

function getServerMetadata({ metadata }: StoredObject): ObjectMeta {
  const { labels: _l, annotations: _a, finalizers: _f, ownerReferences: _o, ...rest } = metadata
  return rest
}

function assertNoNewFinalizers(type: Type, before: KubeObject, after: KubeObject): void {
  if (!before.metadata.deletionTimestamp) return
  const known = before.metadata.finalizers ?? []
  const added = (after.metadata.finalizers ?? []).filter((finalizer) => !known.includes(finalizer))
  if (added.length === 0) return
  const rule = 'no new finalizers can be added if the object is being deleted'
  const found = `found new finalizers []string{${added.map((name) => JSON.stringify(name)).join(', ')}}`
  throw invalid(type, before.metadata.name, `metadata.finalizers: Forbidden: ${rule}, ${found}`)
}

function canRemove({
  deletionTimestamp,
  deletionGracePeriodSeconds,
  finalizers = [],
}: StoredObject['metadata']): boolean {
  return deletionTimestamp !== undefined && deletionGracePeriodSeconds === 0 && finalizers.length === 0
}

const POD_GRACE_SECONDS = 30

/** Only a running pod gets a grace period. Its node stops the pod and then deletes it with a grace period of 0. */
function getGracePeriod(object: KubeObject, { gracePeriodSeconds }: DeleteOptions): number {
  const { kind, spec, status } = object as KubeObject & {
    spec?: { nodeName?: string; terminationGracePeriodSeconds?: number }
    status?: { phase?: string }
  }
  const isRunning = kind === 'Pod' && spec?.nodeName && !['Succeeded', 'Failed'].includes(status?.phase ?? '')
  if (!isRunning) return 0
  return gracePeriodSeconds ?? spec.terminationGracePeriodSeconds ?? POD_GRACE_SECONDS
}
