// The twins of one profile on one node. Keeps the store, the profile's counts and the hub's memory use in step.
import type { TwinStore } from './store.ts'
import type { Twin } from './twin.ts'
import { estimateBytes } from './update.ts'

export interface StoreLimits {
  /** For each profile and node. */
  readonly nodeTwins: number
  readonly nodeBytes: number
  readonly hubBytes: number
}

export const STORE_LIMITS: StoreLimits = {
  nodeTwins: 20_000,
  nodeBytes: 32 * 2 ** 20,
  hubBytes: 192 * 2 ** 20,
}

/** Shared by all profiles. */
export interface Storage {
  readonly store: TwinStore
  readonly limits: StoreLimits
  bytes: number
}

/** Shared by the nodes of a profile. */
export class TwinCounts {
  total = 0
  stale = 0
  /** Twins with a prediction, by data set. */
  readonly predicted = new Map<string, number>()
  /** Increases whenever a twin is added or removed. */
  rosterVersion = 0

  add({ dataset, prediction, staleSinceMs }: Twin, sign: 1 | -1): void {
    this.total += sign
    if (staleSinceMs !== undefined) this.stale += sign
    if (!prediction) return
    const count = (this.predicted.get(dataset) ?? 0) + sign
    if (count > 0) this.predicted.set(dataset, count)
    else this.predicted.delete(dataset)
  }
}

export const toLocalId = (dataset: string, device: string): string => `${dataset}/${device}`

export class NodeTwins {
  readonly #storage: Storage
  readonly #counts: TwinCounts
  readonly #twins = new Map<string, Twin>()
  #bytes = 0

  constructor(storage: Storage, counts: TwinCounts) {
    this.#storage = storage
    this.#counts = counts
  }

  /** By local ID. */
  get all(): ReadonlyMap<string, Twin> {
    return this.#twins
  }

  /** Returns the limit that prevents the change, if any. */
  set(twin: Twin): 'nodeFull' | 'hubFull' | undefined {
    const { limits, store } = this.#storage
    const id = toLocalId(twin.dataset, twin.device)
    const before = this.#twins.get(id)
    const growth = estimateBytes(twin) - (before ? estimateBytes(before) : 0)
    if (!before && this.#twins.size >= limits.nodeTwins) return 'nodeFull'
    if (this.#bytes + growth > limits.nodeBytes) return 'nodeFull'
    if (this.#storage.bytes + growth > limits.hubBytes) return 'hubFull'
    if (before) this.#counts.add(before, -1)
    else this.#counts.rosterVersion += 1
    this.#counts.add(twin, 1)
    this.#grow(growth)
    this.#twins.set(id, twin)
    store.set(twin)
    return undefined
  }

  remove(id: string): void {
    const twin = this.#twins.get(id)
    if (!twin) return
    this.#counts.add(twin, -1)
    this.#counts.rosterVersion += 1
    this.#grow(-estimateBytes(twin))
    this.#twins.delete(id)
    this.#storage.store.remove(twin)
  }

  removeIf(matches: (twin: Twin) => boolean): void {
    for (const [id, twin] of this.#twins) if (matches(twin)) this.remove(id)
  }

  markStale(nowMs: number): void {
    for (const twin of this.#twins.values())
      if (twin.staleSinceMs === undefined) this.set({ ...twin, staleSinceMs: nowMs })
  }

  #grow(bytes: number): void {
    this.#bytes += bytes
    this.#storage.bytes += bytes
  }
}
