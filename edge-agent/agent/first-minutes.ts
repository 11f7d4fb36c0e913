// Watches the first inferences of a new version. One that crashes the serving process three times before it has survived ten is
// quarantined, so that the version before answers, with no hub in reach. A crash counts only while the version computes a request of
// ordinary size: a restart at any other time, an oversized request, or a crash of a version that has proven to work is no evidence.
// The journal covers crashes during loading.
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { z } from 'zod'

import { writeRecord } from '#federation/coordinator/store/files.ts'
import { formatVersion } from '#federation/format-version.ts'
import { bootOfMachine } from '#federation/process/journal.ts'

import { readExpendableRecord } from './expendable-record.ts'
import type { ModelStore } from './model-store.ts'
import type { InferenceObserver } from './model-thread.ts'
import { ModelRefused } from './refusals.ts'
import type { ModelName } from './verify.ts'

const DEATHS_ALLOWED = 3
const INFERENCES_WATCHED = 10

const Note = z.object({
  formatVersion,
  /** Of the model's file. */
  digest: z.string(),
  /** The pod, its memory and its software: another one tries again. */
  circumstances: z.string(),
  deaths: z.int().min(0),
  /** Inferences that the process has survived. */
  survived: z.int().min(0).default(0),
  /** An inference is being computed. */
  isAnswering: z.boolean(),
  /** Of the machine: a power cut is not the version's doing. */
  boot: z.string(),
})
type Note = z.infer<typeof Note>

export interface FirstMinutesOptions {
  readonly store: Pick<ModelStore, 'folder' | 'log'>
  readonly circumstances: string
  /** Name of the file that has what is noted of a model. */
  readonly file?: string
  /** When the deaths happened, for people. */
  readonly period?: string
}

export class FirstMinutes {
  readonly #options: FirstMinutesOptions
  /** By file. */
  readonly #watched = new Map<string, Note>()

  constructor(options: FirstMinutesOptions) {
    this.#options = options
  }

  /** To be called before a version is loaded. Rejects when it is set aside. */
  async admit(model: ModelName, digest: string): Promise<void> {
    const note = await this.#read(model)
    // The note of a version that this process watches describes no crash.
    if (note?.digest !== digest || this.#watched.get(this.#file(model))?.digest === digest) return
    const hasDied = note.isAnswering && note.boot === (await bootOfMachine())
    const deaths = note.deaths + Number(hasDied)
    if (note.isAnswering) await this.#persist(model, { ...note, deaths, isAnswering: false })
    if (deaths < DEATHS_ALLOWED) return
    const { period = 'in its first inferences' } = this.#options
    const times = `it has ended the serving process ${deaths} times ${period}`
    throw new ModelRefused('ModelSetAside', `${times}, and is not tried again by this pod`)
  }

  /**
   * The version answers from now on.
   * @param isNew: it has just taken over from another one
   * @returns the observer for the version's thread
   */
  async begin(model: ModelName, digest: string, { isNew }: { isNew: boolean }): Promise<InferenceObserver> {
    const { circumstances } = this.#options
    const file = this.#file(model)
    this.#watched.delete(file)
    const before = await this.#read(model)
    const known =
      isNew && before?.digest !== digest ? { digest, circumstances, deaths: 0, survived: 0 } : before
    if (known?.digest !== digest) return () => undefined
    const note = { ...known, isAnswering: false, boot: await bootOfMachine() }
    await this.#persist(model, note)
    this.#watched.set(file, note)
    return () => this.#noteInference(file, note)
  }

  /** The version answers no more, and nothing is held against it. */
  end(model: ModelName): void {
    if (this.#watched.delete(this.#file(model))) update(this.#file(model), undefined)
  }

  /** Gives the version a fresh start, quarantined or not. */
  async forget(model: ModelName, digest: string): Promise<void> {
    const file = this.#file(model)
    const watched = this.#watched.get(file)
    if (watched?.digest === digest) update(file, Object.assign(watched, { deaths: 0 }))
    else if ((await this.#read(model))?.digest === digest) update(file, undefined)
  }

  /** Call before a graceful shutdown, which must not count as a crash. */
  close(): void {
    for (const [file, note] of this.#watched)
      if (note.isAnswering) update(file, { ...note, isAnswering: false })
    this.#watched.clear()
  }

  #noteInference(file: string, note: Note): ReturnType<InferenceObserver> {
    if (this.#watched.get(file) !== note) return undefined
    update(file, Object.assign(note, { isAnswering: true }))
    return () => {
      if (this.#watched.get(file) !== note) return
      Object.assign(note, { isAnswering: false, survived: note.survived + 1 })
      if (note.survived >= INFERENCES_WATCHED) this.#watched.delete(file)
      update(file, this.#watched.get(file))
    }
  }

  /** What was noted under other circumstances counts no more. */
  async #read(model: ModelName): Promise<Note | undefined> {
    const note = await readExpendableRecord(this.#file(model), Note, this.#options.store.log)
    return note?.circumstances === this.#options.circumstances ? note : undefined
  }

  /** A disk that takes no note is no reason to serve nothing. */
  async #persist(model: ModelName, note: Note): Promise<void> {
    await writeRecord(this.#file(model), note).catch(() => undefined)
  }

  #file(model: ModelName): string {
    return join(this.#options.store.folder(model), this.#options.file ?? 'first-minutes.json')
  }
}

/** Synchronous, as it must precede the inference. Not flushed: it has to outlive the process, but not the machine. */
function update(file: string, note: Note | undefined): void {
  try {
    if (note) writeFileSync(file, JSON.stringify(note))
    else rmSync(file, { force: true })
  } catch {
    // Without the note a crash is not counted.
  }
}
