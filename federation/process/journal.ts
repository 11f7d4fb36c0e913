// Remembers, over the death of a process, at which work it died. Work that may end the process is noted on disk before it begins; the
// note goes when the work ends, well or with an error, or when the process is stopped in order. A start that finds a note counts a death.
// What has ended the process twice within a day is refused from then on, so that the rest of the process's work can go on.
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import { formatVersion } from '../format-version.ts'
import { SerialQueue } from '../serial-queue.ts'
import { listDirectory, readRecord, writeRecord } from '../coordinator/store/files.ts'
import { digestHex, digestOf } from '../wire/digest.ts'

const DEATHS_ALLOWED = 2
/** A single death may have any cause, such as a machine that runs short of memory because of others: after so long it counts no more. */
const COUNTED_MS = 86_400_000
/** Notes of work that was set aside go, as its key will hardly come again. */
const KEPT_MS = 365 * COUNTED_MS

const Note = z.object({
  formatVersion,
  key: z.string(),
  deaths: z.int().min(0),
  /** Of the last death. */
  diedMs: z.number(),
  isRunning: z.boolean(),
  /** Of the machine, when the work began: a power cut is not the work's doing. */
  boot: z.string(),
  /** Of the machine, when the work began, if the journal counts them. */
  memoryKills: z.number().optional(),
})
type Note = z.infer<typeof Note>
type MemoryKills = () => Promise<number | undefined>

/** The work has ended the process too often and was not begun. */
export class SetAside extends Error {
  override name = 'SetAside'
  readonly deaths: number

  constructor(deaths: number) {
    super(`this has ended the process ${deaths} times and is not tried again`)
    this.deaths = deaths
  }
}

export class Journal {
  readonly #folder: string
  readonly #now: () => number
  readonly #boot: string
  readonly #memoryKills: MemoryKills
  readonly #notes = new Map<string, Note>()
  readonly #interrupted = new Set<string>()
  readonly #suspects = new SerialQueue()
  readonly #changes = new SerialQueue()
  #isClosed = false

  private constructor(folder: string, now: () => number, boot: string, memoryKills: MemoryKills) {
    this.#folder = folder
    this.#now = now
    this.#boot = boot
    this.#memoryKills = memoryKills
  }

  /**
   * @param folder of this journal alone, which one process at a time has open
   * @param memoryKills how often the kernel has ended something for want of memory. Given where work can end the process in no other way:
   * a death without such a kill is not the work's doing.
   */
  static async open(
    folder: string,
    now: () => number,
    memoryKills: MemoryKills = async () => Promise.resolve(undefined),
  ): Promise<Journal> {
    const journal = new Journal(folder, now, await bootOfMachine(), memoryKills)
    for (const name of await listDirectory(folder).catch(() => [])) await journal.#load(join(folder, name))
    return journal
  }

  /**
   * Does the work, or rejects with SetAside. Work that has ended the process once is done alone, one after the other: of several that ran at
   * the time, the one to blame is found. So such work must not wait for other work of the journal.
   * @param key names the work and all that makes another try sensible: the input's digest, the memory limit, the software's version, and
   * the pod, so that people can have it tried again by deleting that
   */
  async run<T>(key: string, work: () => Promise<T>): Promise<T> {
    const deaths = this.#deathsOf(this.#notes.get(key))
    if (deaths >= DEATHS_ALLOWED) throw new SetAside(deaths)
    if (deaths === 0) return this.#noted(key, work)
    return this.#suspects.run(async () => this.#noted(key, work))
  }

  /** Whether the process before this one ended during this work, whatever the cause, and the work has not succeeded since. */
  wasInterrupted(key: string): boolean {
    return this.#interrupted.has(key)
  }

  /** Lets work that was set aside be tried again. */
  async forget(key: string): Promise<void> {
    const note = this.#notes.get(key)
    if (note && !note.isRunning) await this.#end({ ...note, deaths: 0 })
  }

  /** Before the process ends in order: work that is still under way is not to blame. */
  async close(): Promise<void> {
    this.#isClosed = true
    for (const note of [...this.#notes.values()]) if (note.isRunning) await this.#end(note)
  }

  async #load(path: string): Promise<void> {
    const note = await readRecord(path, Note).catch(() => undefined)
    if (!note) {
      await this.#change(async () => rm(path, { recursive: true, force: true }))
      return
    }
    if (note.isRunning) this.#interrupted.add(note.key)
    const deaths = this.#deathsOf(note)
    const isToBlame = note.isRunning && note.boot === this.#boot && (await this.#mayHaveTakenMemory(note))
    await this.#end(isToBlame ? { ...note, deaths: deaths + 1, diedMs: this.#now() } : { ...note, deaths })
  }

  async #mayHaveTakenMemory({ memoryKills }: Note): Promise<boolean> {
    return memoryKills === undefined || memoryKills !== (await this.#memoryKills())
  }

  /** Those that count. A clock that was set back does not tell how long ago they were. */
  #deathsOf(note: Note | undefined): number {
    if (!note) return 0
    const age = this.#now() - note.diedMs
    const isCounted = note.deaths >= DEATHS_ALLOWED ? age < KEPT_MS : age >= 0 && age < COUNTED_MS
    return isCounted ? note.deaths : 0
  }

  async #noted<T>(key: string, work: () => Promise<T>): Promise<T> {
    const before = this.#notes.get(key)
    const note = { key, deaths: this.#deathsOf(before), diedMs: before?.diedMs ?? 0, boot: this.#boot }
    const memoryKills = await this.#memoryKills()
    if (!this.#isClosed) await this.#write({ ...note, isRunning: true, memoryKills })
    try {
      const outcome = await work()
      this.#interrupted.delete(key)
      return outcome
    } finally {
      if (!this.#isClosed) await this.#end({ ...note, deaths: 0 })
    }
  }

  async #end(note: Omit<Note, 'isRunning'>): Promise<void> {
    if (note.deaths > 0) {
      await this.#write({ ...note, isRunning: false })
      return
    }
    this.#notes.delete(note.key)
    await this.#change(async () => rm(this.#path(note.key), { force: true }))
  }

  async #write(note: Note): Promise<void> {
    this.#notes.set(note.key, note)
    await this.#change(async () => writeRecord(this.#path(note.key), note))
  }

  /** One after the other, as the last one counts. A disk that takes no note is no reason to stop working. */
  async #change(change: () => Promise<void>): Promise<void> {
    await this.#changes.run(change).catch(() => undefined)
  }

  #path(key: string): string {
    return join(this.#folder, `${digestHex(digestOf(Buffer.from(key)))}.json`)
  }
}

/** Differs after each start of the machine. */
export async function bootOfMachine(): Promise<string> {
  return readFile('/proc/sys/kernel/random/boot_id', 'utf8').catch(() => '')
}
