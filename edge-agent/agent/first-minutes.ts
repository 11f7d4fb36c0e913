// Watches a new version while it answers for its first ten minutes. One that ends the serving process three times in that time is set
// aside, so that the version before answers, with no hub in reach. What a version does while it is loaded is the journal's affair.
import { rm } from 'node:fs/promises'
import { join } from 'node:path'

import { z } from 'zod'

import { readRecord, writeRecord } from '#federation/coordinator/store/files.ts'
import { bootOfMachine } from '#federation/process/journal.ts'

import type { ModelStore } from './model-store.ts'
import { ModelRefused } from './refusals.ts'
import type { ModelName } from './verify.ts'

const DEATHS_ALLOWED = 3
const WATCHED_MS = 600_000

const Note = z.object({
  /** Of the model's file. */
  digest: z.string(),
  /** The pod, its memory and its software: another one tries again. */
  circumstances: z.string(),
  deaths: z.int().min(0),
  isAnswering: z.boolean(),
  /** Of the machine: a power cut is not the version's doing. */
  boot: z.string(),
})
type Note = z.infer<typeof Note>

interface Watched {
  readonly model: ModelName
  readonly note: Note
  readonly timer: NodeJS.Timeout
}

export interface FirstMinutesOptions {
  readonly store: Pick<ModelStore, 'folder'>
  readonly circumstances: string
  readonly watchedMs?: number
  /** Name of the file that has what is noted of a model. */
  readonly file?: string
  /** When the deaths happened, for people. */
  readonly period?: string
}

export class FirstMinutes {
  readonly #options: FirstMinutesOptions
  readonly #watched = new Map<string, Watched>()

  constructor(options: FirstMinutesOptions) {
    this.#options = options
  }

  /** To be called before a version is loaded. Rejects when it is set aside. */
  async admit(model: ModelName, digest: string): Promise<void> {
    const note = await this.#read(model)
    if (note?.digest !== digest) return
    // It answered, and has to be loaded again: its process has died, or its thread.
    const hasDied = note.isAnswering && note.boot === (await bootOfMachine())
    const deaths = note.deaths + Number(hasDied)
    if (note.isAnswering) await this.#write(model, { ...note, deaths, isAnswering: false })
    if (deaths < DEATHS_ALLOWED) return
    const { period = 'within ten minutes of taking over' } = this.#options
    const times = `it has ended the serving process ${deaths} times ${period}`
    throw new ModelRefused('ModelSetAside', `${times}, and is not tried again by this pod`)
  }

  /** The version answers from now on. @param isNew: it has just taken over from another one */
  async begin(model: ModelName, digest: string, { isNew }: { isNew: boolean }): Promise<void> {
    const { circumstances } = this.#options
    this.#forget(model)
    const before = await this.#read(model)
    const known = isNew && before?.digest !== digest ? { digest, circumstances, deaths: 0 } : before
    if (!known) return
    const isAnswering = known.digest === digest
    const note = { ...known, isAnswering, boot: await bootOfMachine() }
    await this.#write(model, note)
    if (isAnswering) this.#watch(model, note)
  }

  /** The version answers no more, and nothing is held against it. */
  async end(model: ModelName): Promise<void> {
    if (!this.#watched.has(this.#file(model))) return
    this.#forget(model)
    // Whatever keeps the file there: the version is watched once more after the next start.
    await rm(this.#file(model), { force: true }).catch(() => undefined)
  }

  /** Before the process ends in order: that is no version's doing. */
  async close(): Promise<void> {
    const watched = [...this.#watched.values()]
    for (const { model, note } of watched) {
      this.#forget(model)
      await this.#write(model, { ...note, isAnswering: false })
    }
  }

  #watch(model: ModelName, note: Note): void {
    const end = () => {
      this.end(model).catch(() => undefined)
    }
    const timer = setTimeout(end, this.#options.watchedMs ?? WATCHED_MS).unref()
    this.#watched.set(this.#file(model), { model, note, timer })
  }

  #forget(model: ModelName): void {
    clearTimeout(this.#watched.get(this.#file(model))?.timer)
    this.#watched.delete(this.#file(model))
  }

  /** What was noted under other circumstances counts no more. */
  async #read(model: ModelName): Promise<Note | undefined> {
    const note = await readRecord(this.#file(model), Note).catch(() => undefined)
    return note?.circumstances === this.#options.circumstances ? note : undefined
  }

  /** A disk that takes no note is no reason to serve nothing. */
  async #write(model: ModelName, note: Note): Promise<void> {
    await writeRecord(this.#file(model), note).catch(() => undefined)
  }

  #file(model: ModelName): string {
    return join(this.#options.store.folder(model), this.#options.file ?? 'first-minutes.json')
  }
}
