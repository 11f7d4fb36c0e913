// Idempotent writes that send nothing if the object is up to date. A digest annotation detects changes to the desired
// state, and a comparison of the desired fields detects drift.

import { createHash } from 'node:crypto'
import { toSortedJson } from '#util/sorted-json.ts'
import type { KubeClient } from './api.ts'
import { emptiesMap, equalValues, findDifference } from './compare.ts'
import { ApiError } from './errors.ts'
import type { Applied, KubeObject, ResourceType } from './types.ts'

/** Digest of the last applied object. Without it, a field removed from the desired state would go unnoticed. */
export const APPLIED_ANNOTATION = 'tributary.dev/applied'

export type Outcome = 'created' | 'updated' | 'unchanged'

export interface EnsureOptions<T extends KubeObject> {
  desired: Applied<T>
  observed: T | undefined
}

/** Writes `desired` with server-side apply, unless `observed` already matches. */
export async function ensureObject<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  { desired, observed }: EnsureOptions<T>,
): Promise<Outcome> {
  if (observed && isApplied(desired, observed)) return 'unchanged'
  await client.apply(type, withDigest(desired))
  return observed ? 'updated' : 'created'
}

export function isApplied<T extends KubeObject>(desired: Applied<T>, observed: T): boolean {
  const annotated = withDigest(desired)
  const expected = annotated.metadata.annotations?.[APPLIED_ANNOTATION]
  if (observed.metadata.annotations?.[APPLIED_ANNOTATION] !== expected) return false
  return findDifference(annotated, observed) === undefined
}

function withDigest<T extends KubeObject>(desired: Applied<T>): Applied<T> {
  const digest = createHash('sha256').update(toSortedJson(desired)).digest('hex').slice(0, 32)
  const annotations = { ...desired.metadata.annotations, [APPLIED_ANNOTATION]: digest }
  return Object.assign({}, desired, { metadata: { ...desired.metadata, annotations } })
}

/** Creates the object, or returns false if the name already exists. Meant for immutable objects such as pods. */
export async function ensureCreated<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  desired: Applied<T>,
): Promise<boolean> {
  try {
    await client.create(type, desired)
    return true
  } catch (error) {
    if (error instanceof ApiError && error.reason === 'AlreadyExists') return false
    throw error
  }
}

type WithStatus = KubeObject & { status?: object | undefined }

/**
 * Applies the full status if it differs, and removes omitted fields. Fails with 409 if the object was changed or
 * recreated after it was observed. The check uses resourceVersion, because the server ignores the UID here.
 */
export async function ensureStatus<T extends WithStatus>(
  client: KubeClient,
  type: ResourceType<T>,
  observed: T,
  status: NonNullable<T['status']>,
): Promise<T> {
  const old = observed.status ?? {}
  if (equalValues(status, old)) return observed
  // The server turns a map into null when an apply removes all its entries, and then rejects the status. It accepts
  // an empty map that is new.
  const kept = Object.entries(old).filter(([key, value]) => !emptiesMap(value, Reflect.get(status, key)))
  const isEmptying = kept.length < Object.keys(old).length
  const current = isEmptying ? await applyStatus(client, type, observed, Object.fromEntries(kept)) : observed
  return applyStatus(client, type, current, status)
}

function applyStatus<T extends WithStatus>(
  client: KubeClient,
  type: ResourceType<T>,
  observed: T,
  status: object,
): Promise<T> {
  const { name, namespace, uid, resourceVersion } = observed.metadata
  const metadata = { name, namespace, uid, resourceVersion }
  const expected = { apiVersion: type.apiVersion, kind: type.kind, metadata, status } as unknown as Applied<T>
  return client.applyStatus(type, expected)
}

/** Adds the finalizer if it is missing, and returns the resulting object. Throws if the object is being deleted. */
export async function addFinalizer<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  observed: T,
  finalizer: string,
): Promise<T> {
  const finalizers = observed.metadata.finalizers ?? []
  if (finalizers.includes(finalizer)) return observed
  if (observed.metadata.deletionTimestamp) {
    throw new Error(`cannot add a finalizer: ${type.kind} "${observed.metadata.name}" is being deleted`)
  }
  return setFinalizers(client, type, observed, [...finalizers, finalizer])
}

/** Removes the finalizer if present, which may complete the object's deletion. */
export async function removeFinalizer<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  observed: T,
  finalizer: string,
): Promise<Outcome> {
  const finalizers = observed.metadata.finalizers ?? []
  if (!finalizers.includes(finalizer)) return 'unchanged'
  const remaining = finalizers.filter((other) => other !== finalizer)
  try {
    await setFinalizers(client, type, observed, remaining)
    return 'updated'
  } catch (error) {
    if (error instanceof ApiError && error.isNotFound) return 'unchanged'
    throw error
  }
}

/** The patch replaces the whole list. The resourceVersion precondition protects other controllers' finalizers. */
async function setFinalizers<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  { metadata: { name, namespace, uid, resourceVersion } }: T,
  finalizers: string[],
): Promise<T> {
  return client.mergePatch(type, { name, namespace }, { metadata: { uid, resourceVersion, finalizers } })
}
