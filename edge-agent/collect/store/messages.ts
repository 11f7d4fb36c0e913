// What the collector and the thread that writes its rows say to each other: one batch at a time, and what came of it for each sensor.
import type { Row } from '../row.ts'
import type { DatabaseSettings } from './database.ts'

export interface StoreThreadSettings {
  readonly role: 'readings'
  /** One a sensor. */
  readonly databases: readonly DatabaseSettings[]
}

export interface Batch {
  readonly nowMs: number
  /** Of each sensor, in the order of the settings. */
  readonly rows: readonly (readonly Row[])[]
}

export interface Written {
  /** Rows that need not come again, from the first on. */
  readonly taken: number
  /** Of them, those that are on the disk: the others are of steps that have a row already. */
  readonly stored: number
  /** The database was broken, and a new one has begun. */
  readonly isReplaced: boolean
  /** Why the other rows are not on the disk. */
  readonly failure?: { readonly isFull: boolean; readonly message: string } | undefined
}
