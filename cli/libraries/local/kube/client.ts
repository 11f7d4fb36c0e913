// A KubeClient backed by an in-memory store, for running without a cluster. It returns the same errors as the API
// server, and throws for features that the operator does not use. Contract tests compare it with a real API server.
import { API_VERSION } from '#crds/common/names.ts'
import type { KubeClient, ListOptions, ListPage, WatchOptions, WriteGuard } from '#operator/kube/api.ts'
import type { KubeObject, ObjectMeta, ObjectRef, ResourceType } from '#operator/kube/types.ts'
import type { WatchStream } from '#operator/kube/watch-stream.ts'
import { applyFields, merge, recordWrite } from './fields.ts'
import type { Fields, Owned } from './fields.ts'
import { openWatch } from './history.ts'
import { conflict, invalid, unsupported } from './errors.ts'
import { createFilter } from './selection.ts'
import type { ObjectStore } from './store.ts'

type Type = ResourceType<KubeObject>

const PAGE_SIZE = 500

export function createLocalKubeClient(store: ObjectStore, guard?: WriteGuard): KubeClient {
  const write = <T>(run: () => unknown): Promise<T> =>
    toPromise(() => {
      guard?.assertHeld()
      guard?.signal.throwIfAborted()
      return run() as T
    })
  const client: KubeClient = {
    get: <T extends KubeObject>(type: ResourceType<T>, ref: ObjectRef) =>
      toPromise(() => store.get(type, ref) as T | undefined),
    getResourceVersion: (type, ref) => toPromise(() => store.get(type, ref)?.metadata.resourceVersion),
    list: <T extends KubeObject>(type: ResourceType<T>, options: ListOptions = {}) =>
      toPromise(() => listPage(store, type, options) as ListPage<T>),
    listAll: <T extends KubeObject>(type: ResourceType<T>, options: ListOptions = {}) =>
      toPromise(() => listPage(store, type, { ...options, limit: Infinity }).items as T[]),
    watch: <T extends KubeObject>(type: ResourceType<T>, options: WatchOptions) =>
      toPromise(() => openWatch(store.history, type, options, store.clock) as WatchStream<T>),
    getTokenIssuer: () => Promise.reject(unsupported('token issuer discovery')),
    reviewToken: () => Promise.reject(unsupported('token review')),
    create: (type, object) =>
      write(() => store.create(type, object.metadata, recordWrite(getInitialFields(type, object)))),
    replace: (type, object) => write(() => replace(store, type, object)),
    apply: (type, object) => write(() => apply(store, type, object)),
    applyStatus: (type, object) => write(() => applyStatus(store, type, object)),
    mergePatch: (type, ref, patch) => write(() => mergePatch(store, type, ref, patch)),
    delete: (type, ref, options = {}) => write(() => store.delete(type, ref, options)),
    guardedBy: (held) => createLocalKubeClient(store, held),
    // Calls complete immediately, so timeouts do not apply.
    withTimeout: () => client,
    close: () => undefined,
  }
  return client
}

/** Runs a synchronous function and turns an exception into a rejected promise, like a remote call. */
function toPromise<T>(run: () => T): Promise<T> {
  return new Promise((resolve) => {
    resolve(run())
  })
}

/** Each page starts after the previous one. All report page 1's resourceVersion, so a watch misses nothing. */
function listPage(store: ObjectStore, type: Type, options: ListOptions): ListPage<KubeObject> {
  const [version = '', last = ''] = options.continueToken?.split(' ') ?? [String(store.history.version)]
  const filter = createFilter(options)
  const remaining = store.listEntries(type).filter(([path, object]) => path > last && filter(object))
  const page = remaining.slice(0, options.limit ?? PAGE_SIZE)
  const items = page.map(([, object]) => structuredClone(object))
  const end = page.at(-1)
  return {
    items,
    resourceVersion: version,
    ...(end && page.length < remaining.length && { continueToken: `${version} ${end[0]}` }),
  }
}

function replace(store: ObjectStore, type: Type, object: KubeObject): KubeObject {
  if (!object.metadata.resourceVersion) throw unsupported('replace without metadata.resourceVersion')
  return store.update(type, object.metadata, (before) => {
    return recordWrite(preserveStatus(before.fields, extractFields(object)), before)
  })
}

function mergePatch(store: ObjectStore, type: Type, ref: ObjectRef, patch: object): KubeObject {
  const { metadata = {} } = patch as { metadata?: Partial<ObjectMeta> }
  const { uid, resourceVersion } = metadata
  return store.update(type, { ...ref, resourceVersion }, (before) => {
    if (uid !== undefined && uid !== before.object.metadata.uid)
      throw invalid(type, ref.name, `metadata.uid: Invalid value: "${uid}": field is immutable`)
    const patched = merge(before.fields, pickClientFields(patch))
    return recordWrite(preserveStatus(before.fields, dropEmptyMetadata(patched)), before)
  })
}

function apply(store: ObjectStore, type: Type, object: KubeObject): KubeObject {
  const { metadata } = object
  const desired = preserveStatus({}, extractFields(object))
  const change = (before: Owned): Owned => applyFields(desired, before, 'object')
  if (store.get(type, metadata)) return store.update(type, metadata, change)
  if (metadata.uid) {
    const message = `uid mismatch: the provided object specified uid ${metadata.uid}, and no existing object was found`
    throw conflict(type, metadata.name, message)
  }
  return store.create(type, metadata, change(recordWrite(getInitialStatus(type))))
}

function applyStatus(store: ObjectStore, type: Type, object: KubeObject): KubeObject {
  const { status = {} } = extractFields(object)
  const { name, namespace, uid, resourceVersion } = object.metadata
  // The API server ignores the UID when applying the status of a custom resource.
  const target = { name, namespace, resourceVersion, ...(type.apiVersion !== API_VERSION && { uid }) }
  return store.update(type, target, (before) => applyFields({ status }, before, 'status'))
}

function extractFields(object: object): Fields {
  return dropEmptyMetadata(pickClientFields(object))
}

/** Returns the fields that clients may set, after a JSON round trip. */
function pickClientFields(object: object): Fields {
  const { apiVersion: _v, kind: _k, metadata = {}, ...rest } = object as Partial<KubeObject>
  const { labels, annotations, finalizers, ownerReferences } = metadata as Partial<ObjectMeta>
  const clientFields = { ...rest, metadata: { labels, annotations, finalizers, ownerReferences } }
  return JSON.parse(JSON.stringify(clientFields)) as Fields
}

/** Drops empty metadata fields, as the API server does. */
function dropEmptyMetadata(fields: Fields): Fields {
  const metadata = Object.entries((fields['metadata'] ?? {}) as Fields)
  const filled = metadata.filter(([, value]) => Object.keys(value as object).length > 0)
  return { ...fields, metadata: Object.fromEntries(filled) }
}

/** Keeps the previous status, because only `applyStatus` may change it. */
function preserveStatus(before: Fields, after: Fields): Fields {
  const { status: _ignored, ...rest } = after
  return before['status'] === undefined ? rest : { ...rest, status: before['status'] }
}

/** Only a Node may be created with a status, as the kubelet does when it registers. */
function getInitialFields(type: Type, object: object): Fields {
  const fields = extractFields(object)
  return type.kind === 'Node' ? fields : preserveStatus(getInitialStatus(type), fields)
}

function getInitialStatus({ kind }: Type): Fields {
  return kind === 'Pod' ? { status: { phase: 'Pending' } } : {}
}
