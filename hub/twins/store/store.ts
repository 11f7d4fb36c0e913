// Holds all twins in memory for the readers of the twins API. It checks nothing: the intake decides what is written.
import { TwinFeed } from './feed.ts'
import type { Twin, TwinChanges, TwinKey, TwinProfile, TwinReader, TwinScope } from './twin.ts'

const EMPTY: TwinChanges = { changes: [], revision: 0, forgottenRevision: 0 }

export class TwinStore implements TwinReader {
  readonly #feeds = new Map<string, TwinFeed>()
  readonly #listeners = new Set<(namespace: string) => void>()
  readonly #changed = new Set<string>()
  readonly #findProfiles: (namespace: string) => readonly TwinProfile[]

  constructor(findProfiles: (namespace: string) => readonly TwinProfile[] = () => []) {
    this.#findProfiles = findProfiles
  }

  set(twin: Twin): void {
    this.#change(twin.namespace).set(twin)
  }

  remove(key: TwinKey): void {
    this.#change(key.namespace).remove(key)
  }

  listProfiles({ namespace, profile }: TwinScope): readonly TwinProfile[] {
    return this.#findProfiles(namespace).filter(({ name }) => name === (profile ?? name))
  }

  list({ namespace, profile }: TwinScope, afterId: string, limit: number): readonly Twin[] {
    return this.#feeds.get(namespace)?.list(profile === undefined ? '' : `${profile}/`, afterId, limit) ?? []
  }

  readChanges({ namespace, profile }: TwinScope, afterRevision: number, limit: number): TwinChanges {
    return this.#feeds.get(namespace)?.readChanges(profile, afterRevision, limit) ?? EMPTY
  }

  subscribe(listener: (namespace: string) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Call when the namespace's profiles or their silent nodes may have changed. */
  wakeReaders(namespace: string): void {
    if (this.#changed.size === 0) setImmediate(() => this.#notify())
    this.#changed.add(namespace)
  }

  #change(namespace: string): TwinFeed {
    this.wakeReaders(namespace)
    let feed = this.#feeds.get(namespace)
    if (!feed) this.#feeds.set(namespace, (feed = new TwinFeed()))
    return feed
  }

  #notify(): void {
    const namespaces = [...this.#changed]
    this.#changed.clear()
    for (const namespace of namespaces) for (const listener of this.#listeners) listener(namespace)
  }
}
