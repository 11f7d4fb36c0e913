// The Kubernetes client interface. A missing object yields `undefined` or `false`. Failures are ApiErrors.

import type { Applied, KubeObject, ObjectRef, ResourceType } from './types.ts'
import type { WatchStream } from './watch-stream.ts'

export interface Selection {
  /** All namespaces when absent. */
  namespace?: string | undefined
  labelSelector?: string | undefined
  fieldSelector?: string | undefined
}

export interface ListOptions extends Selection {
  /** Page size. Default 500. */
  limit?: number | undefined
  continueToken?: string | undefined
  signal?: AbortSignal | undefined
}

export interface ListPage<T> {
  items: T[]
  resourceVersion: string
  /** Token for the next page; absent on the last page. */
  continueToken?: string | undefined
}

export interface WatchOptions extends Selection {
  resourceVersion: string
  /** The server closes the stream after this many seconds. */
  serverTimeoutSeconds: number
  /** The stream times out if no data arrives for this long. */
  idleTimeoutMs: number
  signal?: AbortSignal | undefined
}

export interface DeleteOptions {
  uid?: string | undefined
  resourceVersion?: string | undefined
  gracePeriodSeconds?: number | undefined
}

export interface TokenReviewStatus {
  authenticated?: boolean | undefined
  audiences?: string[] | undefined
  error?: string | undefined
  user?:
    | {
        username?: string | undefined
        uid?: string | undefined
        groups?: string[] | undefined
        extra?: Record<string, string[]> | undefined
      }
    | undefined
}

export interface TokenIssuer {
  /** The `iss` claim of the tokens. */
  issuer: string
  /** Public keys, as a JSON Web Key Set (RFC 7517). */
  keySet: { keys: unknown[] }
}

/** Controls writes. Once writing is no longer allowed, `assertHeld` throws and `signal` aborts running writes. */
export interface WriteGuard {
  readonly signal: AbortSignal
  assertHeld(): void
}

export interface KubeClient {
  get<T extends KubeObject>(type: ResourceType<T>, ref: ObjectRef): Promise<T | undefined>
  /** Cheaply checks an object for changes, without downloading it. Needs only `get` permission, and may be stale. */
  getResourceVersion(type: ResourceType<KubeObject>, ref: ObjectRef): Promise<string | undefined>
  list<T extends KubeObject>(type: ResourceType<T>, options?: ListOptions): Promise<ListPage<T>>
  listAll<T extends KubeObject>(type: ResourceType<T>, options?: ListOptions): Promise<T[]>
  create<T extends KubeObject>(type: ResourceType<T>, object: Applied<T>): Promise<T>
  /** PUT. With metadata.resourceVersion set, a concurrent write causes a 409. */
  replace<T extends KubeObject>(type: ResourceType<T>, object: T): Promise<T>
  /** Forced server-side apply as FIELD_MANAGER. metadata.uid or resourceVersion, when given, are preconditions. */
  apply<T extends KubeObject>(type: ResourceType<T>, object: Applied<T>): Promise<T>
  /** Server-side apply of the status subresource. */
  applyStatus<T extends KubeObject>(type: ResourceType<T>, object: Applied<T>): Promise<T>
  /** JSON merge patch; metadata.resourceVersion in the patch is a precondition. */
  mergePatch<T extends KubeObject>(type: ResourceType<T>, ref: ObjectRef, patch: object): Promise<T>
  /** Returns false if the object does not exist or its UID differs from `options.uid`. */
  delete(type: ResourceType<KubeObject>, ref: ObjectRef, options?: DeleteOptions): Promise<boolean>
  watch<T extends KubeObject>(type: ResourceType<T>, options: WatchOptions): Promise<WatchStream<T>>
  /** Fetches the issuer and public keys of service account tokens (OpenID Connect discovery). */
  getTokenIssuer(): Promise<TokenIssuer>
  reviewToken(token: string, audiences: string[]): Promise<TokenReviewStatus>
  /** Returns a client that rejects new writes and aborts running ones once the guard is lost. */
  guardedBy(guard: WriteGuard): KubeClient
  withTimeout(timeoutMs: number): KubeClient
  /** Closes idle connections. */
  close(): void
}
