// The twins of one namespace, readable in the order of their IDs and in the order of their changes. Writes take
// amortized constant time, and memory is linear in the number of twins, however often they change.
import { type Twin, type TwinChange, type TwinChanges, type TwinKey, toTwinId } from './twin.ts'
import { findFirst } from '#util/binary-search.ts'

/** A reader that misses more removals than this starts over. */
export const MAX_REMOVALS = 10_000
/** Superseded log entries are tolerated up to the number of current ones plus this. */
const SLACK = 1_024

interface Entry {
  readonly id: string
  change: TwinChange
  /** Its position in the log. */
  place: number
  /** Whether the list by ID contains it. */
  isListed: boolean
}

export class TwinFeed {
  readonly #entries = new Map<string, Entry>()
  /** Oldest first. */
  readonly #removals = new Set<Entry>()
  /** A slot is emptied when its entry changes again, so the log retains no old twin. */
  #log: (Entry | undefined)[] = []
  #logRevisions: number[] = []
  #byId: Entry[] = []
  #isSorted = true
  #revision = 0
  #forgottenRevision = 0

  set(twin: Twin): void {
    const entry = this.#record(toTwinId(twin), { revision: this.#revision + 1, twin })
    this.#removals.delete(entry)
    if (entry.isListed) return
    entry.isListed = true
    this.#byId.push(entry)
    this.#isSorted = false
  }

  remove({ namespace, profile, dataset, device, node }: TwinKey): void {
    const removed = { namespace, profile, dataset, device, node }
    this.#removals.add(this.#record(toTwinId(removed), { revision: this.#revision + 1, removed }))
    this.#isSorted = false
    if (this.#removals.size <= MAX_REMOVALS) return
    // In bulk, because finding the first element of a Set is slow after many deletions.
    for (const oldest of this.#removals) {
      if (this.#removals.size <= MAX_REMOVALS - SLACK) break
      this.#removals.delete(oldest)
      this.#entries.delete(oldest.id)
      this.#log[oldest.place] = undefined
      this.#forgottenRevision = oldest.change.revision
    }
  }

  /** @param prefix of the IDs to include */
  list(prefix: string, afterId: string, limit: number): Twin[] {
    if (!this.#isSorted) {
      this.#unlistRemoved()
      // Nearly sorted already, so this takes about linear time.
      this.#byId.sort((one, other) => (one.id < other.id ? -1 : 1))
      this.#isSorted = true
    }
    const after = afterId > prefix ? afterId : prefix
    const start = findFirst(this.#byId, ({ id }) => id > after)
    return this.#byId
      .slice(start, start + limit)
      .flatMap(({ id, change }) => (id.startsWith(prefix) && 'twin' in change ? [change.twin] : []))
  }

  readChanges(profile: string | undefined, afterRevision: number, limit: number): TwinChanges {
    const changes: TwinChange[] = []
    let place = findFirst(this.#logRevisions, (revision) => revision > afterRevision)
    for (; place < this.#log.length && changes.length < limit; place += 1) {
      const change = this.#log[place]?.change
      if (!change) continue
      const key = 'twin' in change ? change.twin : change.removed
      if (profile === undefined || key.profile === profile) changes.push(change)
    }
    return { changes, revision: this.#revision, forgottenRevision: this.#forgottenRevision }
  }

  #record(id: string, change: TwinChange): Entry {
    if (this.#log.length > 2 * this.#entries.size + SLACK) this.#compact()
    let entry = this.#entries.get(id)
    if (entry) this.#log[entry.place] = undefined
    else this.#entries.set(id, (entry = { id, change, place: 0, isListed: false }))
    entry.change = change
    entry.place = this.#log.push(entry) - 1
    this.#logRevisions.push(change.revision)
    this.#revision = change.revision
    return entry
  }

  #compact(): void {
    const current = this.#log.filter((entry) => entry !== undefined)
    for (const [place, entry] of current.entries()) entry.place = place
    this.#log = current
    this.#logRevisions = current.map(({ change }) => change.revision)
    if (!this.#isSorted) this.#unlistRemoved()
  }

  #unlistRemoved(): void {
    for (const entry of this.#byId) entry.isListed = 'twin' in entry.change
    this.#byId = this.#byId.filter(({ isListed }) => isListed)
  }
}
