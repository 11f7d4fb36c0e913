// Key-value state, such as open steps, that lets the collector resume after a restart. The state and the rows are
// written to the sensor's database in one transaction, so they are always consistent.
import { existsSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'

import { STATE_TABLE } from '#data-readers/formats/sqlite/readings-version.ts'

/** A key and its value as JSON; null deletes the key. */
export type StateChange = readonly [key: string, json: string | null]

export class SensorState {
  readonly #restored: Map<string, unknown>
  #changes = new Map<string, (() => unknown) | undefined>()

  constructor(restored: Iterable<readonly [string, unknown]> = []) {
    this.#restored = new Map(restored)
  }

  /** Returns the restored entries whose keys start with the prefix. Each entry is returned only once. */
  restore<Value>(prefix: string): [key: string, value: Value][] {
    const entries = [...this.#restored].filter(([key]) => key.startsWith(prefix))
    for (const [key] of entries) this.#restored.delete(key)
    return entries as [string, Value][]
  }

  /** @param value a function that is called at the next commit, so that frequent changes are cheap */
  set(key: string, value: () => unknown): void {
    this.#changes.set(key, value)
  }

  delete(key: string): void {
    this.#changes.set(key, undefined)
  }

  takeChanges(): StateChange[] {
    const changes = this.#changes
    this.#changes = new Map()
    return Array.from(changes, ([key, value]) => [key, value ? JSON.stringify(value()) : null])
  }

  /** Requeues changes that could not be written. Newer changes take precedence. */
  requeue(changes: readonly StateChange[]): void {
    for (const [key, json] of changes) {
      if (!this.#changes.has(key)) this.#changes.set(key, json === null ? undefined : () => parse(json))
    }
  }
}

/** Returns an empty state if the database is missing, corrupt or new. The writer reports unusable databases. */
export function readState(file: string): SensorState {
  if (!existsSync(file)) return new SensorState()
  try {
    using database = new DatabaseSync(file, { timeout: 10_000 })
    const rows = database.prepare(`SELECT key, value FROM ${STATE_TABLE}`).all()
    return new SensorState(rows.map(({ key, value }) => [String(key), parse(String(value))] as const))
  } catch {
    return new SensorState()
  }
}

function parse(json: string): unknown {
  return JSON.parse(json)
}
