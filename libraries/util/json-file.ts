// Best-effort persistence of small JSON values.
import { join } from 'node:path'

import type { Logger } from 'pino'
import type { z } from 'zod'

import { SerialQueue } from './serial-queue.ts'
import { writeDurably } from './files/durable.ts'
import { tryReadRecord } from './files/records.ts'

/** One JSON value in a file that is replaced atomically. */
export class JsonFile<T> {
  readonly #dir: string
  readonly #name: string
  readonly #schema: z.ZodType<T>
  readonly #log: Logger
  #lastText: string | undefined
  readonly #writes = new SerialQueue()

  constructor(dir: string, name: string, schema: z.ZodType<T>, log: Logger) {
    this.#dir = dir
    this.#name = name
    this.#schema = schema
    this.#log = log
  }

  /** Returns undefined if the file is missing or corrupt. */
  async read(): Promise<T | undefined> {
    const value = await tryReadRecord(join(this.#dir, this.#name), this.#schema)
    if (value !== undefined) this.#lastText = JSON.stringify(value)
    return value
  }

  /** Writes the value in the background if it has changed. Writes keep their order, and a failure is only logged. */
  save(value: T): void {
    const text = JSON.stringify(value)
    if (text === this.#lastText) return
    this.#lastText = text
    this.#writes.add(async () => {
      await writeDurably(join(this.#dir, this.#name), text).catch((error: unknown) => {
        const details = { file: this.#name, error: String(error) }
        this.#log.warn(details, 'failed to persist state file')
      })
    })
  }

  /** Resolves once all pending writes have finished. */
  async flush(): Promise<void> {
    await this.#writes.idle()
  }
}
