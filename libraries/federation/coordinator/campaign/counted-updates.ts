// In-memory index of accepted updates. The key is the round that merges the update.
import type { UpdateRecord } from '../store/records.ts'

export interface CountedUpdate extends UpdateRecord {
  /** The round whose parameters the update started from. */
  readonly trainedFrom: number
}

export class CountedUpdates {
  readonly #byRound = new Map<number, Map<string, CountedUpdate>>()

  add(trainedFrom: number, update: UpdateRecord): void {
    const number = update.countsIn ?? trainedFrom
    this.#byRound
      .getOrInsertComputed(number, () => new Map<string, CountedUpdate>())
      .set(update.participant, { ...update, trainedFrom })
  }

  /** Keyed by node, because a round merges at most one update per node. */
  get(round: number): ReadonlyMap<string, CountedUpdate> {
    return this.#byRound.get(round) ?? new Map<string, CountedUpdate>()
  }

  delete(round: number): void {
    this.#byRound.delete(round)
  }
}
