// An informer that also knows whether its objects may be shown, and whether they are current.
import { Registry } from 'prom-client'
import type { Metadata } from '#insights/snapshot.ts'
import type { Clock } from '#util/clock.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'
import type { KubeClient, Selection } from '#operator/kube/api.ts'
import type { ReadonlyCache } from '#operator/kube/cache.ts'
import { ApiError } from '#operator/kube/errors.ts'
import { type Informer, startInformer } from '#operator/kube/informer.ts'
import { createKubeMetrics } from '#operator/kube/metrics.ts'
import type { KubeObject, Random, ResourceType } from '#operator/kube/types.ts'

/** The API server authorizes a watch only when it opens, so its duration is how long a revoked right lingers. */
const TIMING = { serverTimeoutSeconds: 10, idleTimeoutMs: 15_000, backOffMaxMs: 5_000 }
/** A healthy watch reopens sooner. Unlike the idle timer, the wall clock also counts while a laptop sleeps. */
const MAX_SILENCE_MS = 20_000

const ignore = (): void => undefined
const SILENT = { debug: ignore, info: ignore, warn: ignore, error: ignore }

export interface WatchContext {
  readonly client: KubeClient
  readonly clock: Clock
  readonly random: Random
  /** All namespaces if absent. */
  readonly namespace?: string | undefined
  readonly watchSeconds?: number | undefined
  readonly onUnauthorized?: (() => void) | undefined
}

export interface WatchOptions extends Pick<Selection, 'fieldSelector'> {
  readonly pageSize?: number
  /** Further pages of a list wait until this long after the start. */
  readonly holdPagesMs?: number
}

export class WatchedKind<T extends KubeObject> {
  readonly type: ResourceType<T>
  /** Resolves once the first list has succeeded or failed. */
  readonly settled: Promise<void>
  readonly #context: WatchContext
  readonly #informer: Informer<T>
  #settle = ignore
  #failure: ApiError | undefined
  #refusal: ApiError | undefined
  #lastContactAt: number

  constructor(context: WatchContext, type: ResourceType<T>, options: WatchOptions = {}) {
    const { client, clock, random, namespace, watchSeconds = TIMING.serverTimeoutSeconds } = context
    const { fieldSelector, pageSize = 500, holdPagesMs = 0 } = options
    this.type = type
    this.#context = context
    this.#lastContactAt = clock.now()
    this.settled = new Promise((resolve) => (this.#settle = resolve))
    this.#informer = startInformer({
      type,
      namespace,
      fieldSelector,
      clock,
      random,
      log: SILENT,
      client: this.#observe(client, clock.now() + holdPagesMs),
      metrics: createKubeMetrics(new Registry()),
      timing: { ...TIMING, pageSize, serverTimeoutSeconds: watchSeconds },
      transform: trim,
    })
    this.#informer.cache.whenSynced(new AbortController().signal).then(this.#settle, ignore)
  }

  /** Set while the user may not read the kind, or the cluster lacks it. */
  get refusal(): ApiError | undefined {
    return this.#refusal
  }

  /** The last error, until a request succeeds again. */
  get failure(): ApiError | undefined {
    return this.#failure
  }

  get isLoading(): boolean {
    return !this.#informer.cache.synced && !this.#refusal
  }

  /** If the objects may be out of date, the Unix milliseconds at which they were last current. */
  get staleSince(): number | undefined {
    const isSilent = this.#context.clock.now() - this.#lastContactAt > MAX_SILENCE_MS
    const hasFailed = this.#failure !== undefined && this.#failure !== this.#refusal
    return hasFailed || isSilent ? this.#lastContactAt : undefined
  }

  list(): readonly T[] {
    return this.#refusal ? [] : this.#informer.cache.list()
  }

  subscribe(listener: Parameters<ReadonlyCache<T>['subscribe']>[0]): void {
    this.#informer.cache.subscribe(listener)
  }

  stop(): Promise<void> {
    this.#settle()
    return this.#informer.stop()
  }

  #observe(client: KubeClient, holdPagesUntil: number): KubeClient {
    const { clock } = this.#context
    return {
      ...client,
      list: async (type, options) => {
        const holdMs = holdPagesUntil - clock.now()
        if (holdMs > 0 && options?.continueToken && options.signal)
          await sleepUnlessAborted(holdMs, options.signal, clock)
        return await this.#track(client.list(type, options), false)
      },
      watch: async (type, options) => {
        const stream = await this.#track(client.watch(type, options), true)
        return { close: () => stream.close(), next: () => this.#track(stream.next(), true) }
      },
    }
  }

  async #track<Result>(request: Promise<Result>, isWatch: boolean): Promise<Result> {
    try {
      const result = await request
      this.#lastContactAt = this.#context.clock.now()
      this.#failure = undefined
      // A user may have `list` without `watch`, so only a watch ends a refusal.
      if (isWatch) this.#refusal = undefined
      return result
    } catch (error) {
      // An expired resourceVersion is routine: the informer lists again.
      if (error instanceof ApiError && !error.isExpired) this.#fail(error)
      throw error
    }
  }

  #fail(error: ApiError): void {
    this.#failure = error
    if (error.status === 403 || error.isNotFound) {
      this.#refusal = error
      this.#lastContactAt = this.#context.clock.now()
    }
    if (error.status === 401) this.#context.onUnauthorized?.()
    this.#settle()
  }
}

/** Annotations and managed fields can be larger than the object. The diagnosis needs only the times of writes. */
function trim<T extends KubeObject>(object: T): T {
  const { annotations: _, managedFields, ...rest } = object.metadata as T['metadata'] & Metadata
  const writes = managedFields?.map(({ subresource, time }) => ({ subresource, time }))
  return { ...object, metadata: { ...rest, managedFields: writes } }
}
