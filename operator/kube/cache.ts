// In-memory cache of one resource, fed by a watch. Duplicate events are dropped, deletions missed during a disconnect
// are reported, and a recreated object is reported as a deletion and an addition. Subscribers run synchronously and
// should only enqueue work; an exception in one does not affect the rest.

import { toKey } from './types.ts'
import type { Key, KubeObject, ObjectRef } from './types.ts'
import type { WatchOutput } from './watch.ts'

export type Change<T extends KubeObject> =
  | { type: 'added'; key: Key; object: T }
  | { type: 'modified'; key: Key; object: T; previous: T }
  | { type: 'deleted'; key: Key; object: T }

export interface ReadonlyCache<T extends KubeObject> {
  /** Becomes true after the first complete list, and stays true. */
  readonly synced: boolean
  readonly size: number
  get(ref: ObjectRef | Key): T | undefined
  values(): IterableIterator<T>
  /** Without a filter, returns the same array until the cache changes. */
  list(filter?: (object: T) => boolean): readonly T[]
  /** Subscribes to future changes. Returns the unsubscribe function. */
  subscribe(listener: (change: Change<T>) => void): () => void
  /** Resolves once synced. Rejects with the signal's reason if the signal aborts first. */
  whenSynced(signal: AbortSignal): Promise<void>
}

/** Returns the object to cache. Returns undefined to exclude it, or `cached` if nothing relevant changed. */
export type Transform<T> = (object: T, cached: T | undefined) => T | undefined

export class Cache<T extends KubeObject> implements ReadonlyCache<T> {
  readonly #objects = new Map<Key, T>()
  #list: readonly T[] | undefined
  readonly #listeners = new Set<(change: Change<T>) => void>()
  readonly #onListenerError: (error: unknown) => void
  readonly #waiting = new Set<() => void>()
  #isSynced = false
  /** The keys that the running list request has returned so far. */
  #seen = new Set<Key>()

  constructor(onListenerError: (error: unknown) => void) {
    this.#onListenerError = onListenerError
  }

  get synced(): boolean {
    return this.#isSynced
  }

  get size(): number {
    return this.#objects.size
  }

  get(ref: ObjectRef | Key): T | undefined {
    return this.#objects.get(typeof ref === 'string' ? ref : toKey(ref))
  }

  values(): IterableIterator<T> {
    return this.#objects.values()
  }

  list(filter?: (object: T) => boolean): readonly T[] {
    this.#list ??= [...this.#objects.values()]
    return filter ? this.#list.filter(filter) : this.#list
  }

  subscribe(listener: (change: Change<T>) => void): () => void {
    this.#listeners.add(listener)
    return () => {
      this.#listeners.delete(listener)
    }
  }

  whenSynced(signal: AbortSignal): Promise<void> {
    if (this.#isSynced) return Promise.resolve()
    return new Promise((resolve, reject) => {
      const finish = (): void => {
        signal.removeEventListener('abort', finish)
        this.#waiting.delete(finish)
        if (this.#isSynced) resolve()
        else reject(signal.reason instanceof Error ? signal.reason : new Error('aborted'))
      }
      this.#waiting.add(finish)
      signal.addEventListener('abort', finish, { once: true })
      if (signal.aborted) finish()
    })
  }

  receive(output: WatchOutput<T>, transform: Transform<T>): void {
    switch (output.type) {
      case 'restarted':
        this.#seen = new Set()
        return
      case 'page':
        for (const object of output.objects) {
          this.#seen.add(toKey(object.metadata))
          this.#put(object, transform)
        }
        return
      case 'listed':
        this.#dropUnseen()
        return
      case 'applied':
        this.#put(output.object, transform)
        return
      case 'deleted':
        this.#remove(output.object)
        return
    }
  }

  #put(received: T, transform: Transform<T>): void {
    const key = toKey(received.metadata)
    const previous = this.#objects.get(key)
    const cached = previous?.metadata.uid === received.metadata.uid ? previous : undefined
    const object = transform(received, cached)
    if (previous && (!object || !cached)) this.#drop(key, previous)
    if (!object || object === cached) return
    if (cached && cached.metadata.resourceVersion === received.metadata.resourceVersion) return
    this.#objects.set(key, object)
    this.#list = undefined
    this.#notify(
      cached ? { type: 'modified', key, object, previous: cached } : { type: 'added', key, object },
    )
  }

  #remove(object: T): void {
    const key = toKey(object.metadata)
    const cached = this.#objects.get(key)
    // A late deletion event must not remove a newer object with the same name.
    if (cached && cached.metadata.uid === object.metadata.uid) this.#drop(key, cached)
  }

  #dropUnseen(): void {
    for (const [key, object] of this.#objects) {
      if (!this.#seen.has(key)) this.#drop(key, object)
    }
    this.#seen = new Set()
    this.markSynced()
  }

  markSynced(): void {
    this.#isSynced = true
    for (const finish of this.#waiting) finish()
  }

  #drop(key: Key, object: T): void {
    this.#objects.delete(key)
    this.#list = undefined
    this.#notify({ type: 'deleted', key, object })
  }

  #notify(change: Change<T>): void {
    for (const listener of this.#listeners) {
      try {
        listener(change)
      } catch (error) {
        this.#onListenerError(error)
      }
    }
  }
}
