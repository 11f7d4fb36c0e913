// Best-effort persistence of small JSON values. Losing a file costs only an extra request, never an update.
import { join } from 'node:path'

import type { Logger } from 'pino'
import { z } from 'zod'

import { SerialQueue } from '#federation/serial-queue.ts'
import { writeDurably } from '#federation/durable.ts'

import { readRecord } from './record.ts'

const Epoch = z.int().min(0)

/**
 * The last introduced edge controller, for reconnecting while the hub is unreachable, and the highest epoch per zone,
 * so that a replaced controller is never followed again.
 */
export const RememberedParent = z.strictObject({
  parent: z
    .strictObject({ tier: z.string(), epoch: Epoch, address: z.string(), certificate: z.string() })
    .exactOptional(),
  epochs: z.record(z.string(), Epoch),
})
export type RememberedParent = z.infer<typeof RememberedParent>

/** The edge controller that accepted each round's update. The hub requests an update only if its controller is lost. */
export const RememberedAcceptances = z.array(
  z.tuple([z.int().min(0), z.strictObject({ tier: z.string(), epoch: Epoch })]),
)
export type RememberedAcceptances = z.infer<typeof RememberedAcceptances>

/** One JSON value in a file that is replaced atomically. */
export class Memory<T> {
  readonly #folder: string
  readonly #name: string
  readonly #schema: z.ZodType<T>
  readonly #log: Logger
  #kept: string | undefined
  readonly #writes = new SerialQueue()

  constructor(folder: string, name: string, schema: z.ZodType<T>, log: Logger) {
    this.#folder = folder
    this.#name = name
    this.#schema = schema
    this.#log = log
  }

  /** Returns undefined if the file is missing or corrupt. */
  async read(): Promise<T | undefined> {
    const value = await readRecord(join(this.#folder, this.#name), this.#schema)
    if (value !== undefined) this.#kept = JSON.stringify(value)
    return value
  }

  /** Writes the value in the background if it has changed. Writes keep their order, and a failure is only logged. */
  keep(value: T): void {
    const text = JSON.stringify(value)
    if (text === this.#kept) return
    this.#kept = text
    this.#writes.add(async () => {
      await writeDurably(join(this.#folder, this.#name), text).catch((error: unknown) => {
        const details = { file: this.#name, error: String(error) }
        this.#log.warn(details, 'failed to persist state file')
      })
    })
  }

  /** Resolves once all pending writes have finished. */
  async written(): Promise<void> {
    await this.#writes.idle()
  }
}
