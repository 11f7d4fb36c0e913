// A bounded log of changes with consecutive versions. A watch can resume from any version still in the log. Resuming
// from an older version fails with 410 Gone, as on a real API server.
import type { WatchOptions } from '#operator/kube/api.ts'
import { ApiError } from '#operator/kube/errors.ts'
import type { KubeObject, ResourceType } from '#operator/kube/types.ts'
import type { WatchEvent, WatchStream } from '#operator/kube/watch-stream.ts'
import type { Clock } from '#util/clock.ts'
import { expired, unsupported } from './errors.ts'
import { createFilter } from './selection.ts'
import type { Filter } from './selection.ts'

type Type = ResourceType<KubeObject>

interface Change {
  type: Type
  version: number
  before: KubeObject | undefined
  after: KubeObject | undefined
}

export class History {
  readonly #limit: number
  readonly #changes: Change[] = []
  readonly #subscribers = new Set<() => void>()
  #version = 1

  constructor(limit: number) {
    this.#limit = limit
  }

  get version(): number {
    return this.#version
  }

  get next(): number {
    return this.#version + 1
  }

  add(type: Type, before: KubeObject | undefined, after: KubeObject | undefined): void {
    this.#version += 1
    this.#changes.push({ type, version: this.#version, before, after })
    if (this.#changes.length > this.#limit) this.#changes.shift()
    for (const wake of this.#subscribers) wake()
  }

  /** Returns the first change after the version, or undefined if there is none yet. */
  after(version: number): Change | undefined {
    const oldest = this.next - this.#changes.length
    if (version + 1 < oldest) throw expired(version, oldest - 1)
    return this.#changes[version + 1 - oldest]
  }

  /** Calls `wake` on every change. Returns a function that unsubscribes. */
  subscribe(wake: () => void): () => void {
    this.#subscribers.add(wake)
    return () => this.#subscribers.delete(wake)
  }
}

/** Ignores `idleTimeoutMs`, because there is no connection that could go dead. */
export function openWatch(
  history: History,
  type: Type,
  options: WatchOptions,
  clock: Clock,
): WatchStream<KubeObject> {
  const { resourceVersion, serverTimeoutSeconds, signal } = options
  if (!/^[1-9]\d*$/.test(resourceVersion))
    throw unsupported(`watch from resourceVersion "${resourceVersion}"`)
  const filter = createFilter(options)
  let seen = Number(resourceVersion)
  let phase: 'open' | 'timedOut' | 'closed' = 'open'
  let wake = (): void => undefined
  const unsubscribe = history.subscribe(() => wake())
  const end = (reason: 'timedOut' | 'closed'): void => {
    phase = reason
    cancel()
    unsubscribe()
    signal?.removeEventListener('abort', close)
    wake()
  }
  const close = (): void => end('closed')
  const cancel = clock.after(serverTimeoutSeconds * 1000, () => end('timedOut'))
  signal?.addEventListener('abort', close)
  if (signal?.aborted) close()
  const next = async (): Promise<WatchEvent<KubeObject> | undefined> => {
    for (;;) {
      if (signal?.aborted)
        throw new ApiError({ status: 0, reason: 'Aborted', prefix: 'watch: ', message: 'aborted' })
      if (phase === 'closed') return undefined
      const change = history.after(seen)
      if (change) {
        seen = change.version
        const event = isSameType(change.type, type) ? toWatchEvent(change, filter) : undefined
        if (event) return structuredClone(event)
      } else if (phase === 'timedOut') {
        phase = 'closed'
        return createBookmark(type, seen)
      } else {
        await new Promise<void>((resolve) => (wake = resolve))
      }
    }
  }
  return { next, close }
}

function isSameType(a: Type, b: Type): boolean {
  return a.plural === b.plural && a.apiVersion === b.apiVersion
}

/** Reports DELETED when an object stops matching the filter, and ADDED when an object starts matching. */
function toWatchEvent(
  { version, before, after }: Change,
  filter: Filter,
): WatchEvent<KubeObject> | undefined {
  const wasSelected = before !== undefined && filter(before)
  if (after && filter(after)) return { type: wasSelected ? 'MODIFIED' : 'ADDED', object: after }
  if (!wasSelected) return undefined
  const metadata = { ...before.metadata, resourceVersion: String(version) }
  return { type: 'DELETED', object: { ...before, metadata } }
}

/** Reports the watch's position, so that the next watch can resume from a recent version. */
function createBookmark({ apiVersion, kind }: Type, version: number): WatchEvent<KubeObject> {
  const metadata = { name: '', resourceVersion: String(version) }
  return { type: 'BOOKMARK', object: { apiVersion, kind, metadata } }
}
