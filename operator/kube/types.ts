// Types shared by the Kubernetes layer. API objects are plain JSON, so timestamps stay strings.

export interface OwnerReference {
  apiVersion: string
  kind: string
  name: string
  uid: string
  controller?: boolean | undefined
  blockOwnerDeletion?: boolean | undefined
}

export interface ObjectMeta {
  name: string
  namespace?: string | undefined
  uid?: string | undefined
  resourceVersion?: string | undefined
  generation?: number | undefined
  creationTimestamp?: string | undefined
  deletionTimestamp?: string | undefined
  labels?: Record<string, string> | undefined
  annotations?: Record<string, string> | undefined
  finalizers?: string[] | undefined
  ownerReferences?: OwnerReference[] | undefined
}

export interface KubeObject {
  apiVersion: string
  kind: string
  metadata: ObjectMeta
}

declare const objectType: unique symbol

/** Identifies an API resource. T is the type of its objects. */
export interface ResourceType<T extends KubeObject> {
  readonly apiVersion: string
  readonly kind: string
  readonly plural: string
  readonly namespaced: boolean
  readonly [objectType]?: T
}

export interface ObjectRef {
  namespace?: string | undefined
  name: string
}

/** `namespace/name`, or just `name` for cluster-scoped objects. */
export type Key = string

export type DeepPartial<T> = T extends (infer Item)[]
  ? DeepPartial<Item>[]
  : T extends object
    ? { [Field in keyof T]?: DeepPartial<T[Field]> | undefined }
    : T

/** Input of server-side apply: the object's identity and the fields that the caller wants to own. */
export type Applied<T extends KubeObject> = DeepPartial<Omit<T, keyof KubeObject>> & KubeObject

export interface Logger {
  debug(fields: object, message: string): void
  info(fields: object, message: string): void
  warn(fields: object, message: string): void
  error(fields: object, message: string): void
}

/** Returns a number in [0, 1), like Math.random. */
export type Random = () => number

export function resourceType<T extends KubeObject>(names: {
  apiVersion: string
  kind: string
  plural: string
  namespaced: boolean
}): ResourceType<T> {
  return names
}

export function toKey(ref: ObjectRef): Key {
  return ref.namespace ? `${ref.namespace}/${ref.name}` : ref.name
}

export function parseKey(key: Key): ObjectRef {
  const slash = key.indexOf('/')
  return slash < 0 ? { name: key } : { namespace: key.slice(0, slash), name: key.slice(slash + 1) }
}
