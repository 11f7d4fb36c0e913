// Messages between the collector and its writer thread. The thread handles one batch at a time.
import type { DatabaseSettings, StoredRow } from './database.ts'
import type { StateChange } from './state.ts'

export interface StoreThreadSettings {
  readonly role: 'readings'
  /** One per sensor. */
  readonly databases: readonly DatabaseSettings[]
}

export interface Batch {
  readonly kind: 'write'
  readonly nowMs: number
  /** One entry per sensor, in settings order. Sensors with an undefined entry are skipped. */
  readonly changes: readonly (Changes | undefined)[]
}

export interface BatchReply {
  readonly kind: 'written'
  /** One result per sensor; undefined for a skipped sensor. */
  readonly results: readonly (WriteResult | undefined)[]
}

export interface Changes {
  readonly rows: readonly StoredRow[]
  readonly state: readonly StateChange[]
}

export interface WriteResult {
  /** The first `taken` rows were processed and need no retry. */
  readonly taken: number
  /** How many of the processed rows were newly inserted. */
  readonly stored: number
  /** Number of readings that were dropped because their step already has a different row. */
  readonly late: number
  /** The database was corrupt and has been replaced with a new one. */
  readonly isReplaced: boolean
  /** Why the remaining rows and the state were not written. */
  readonly failure?: { readonly isFull: boolean; readonly message: string } | undefined
}
