// Prevents crash loops. An entry is persisted before each risky task and removed when the task settles; an entry found
// at startup counts as a crash. A task that crashes the process twice within a day is quarantined.
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import * as z from 'zod'
import { formatVersion } from '../files/format-version.ts'
import { SerialQueue } from '../serial-queue.ts'
import { listDirectory, readRecord, writeRecord } from '../files/records.ts'
import { digestHex, computeDigest } from '../digest.ts'

const MAX_CRASHES = 2
/** A single crash expires after this time, because it may have an unrelated cause such as node memory pressure. */
const CRASH_WINDOW_MS = 86_400_000
/** Quarantine entries expire eventually, because an old key is unlikely to be used again. */
const QUARANTINE_MS = 365 * CRASH_WINDOW_MS

const Entry = z.object({
  formatVersion,
  key: z.string(),
  deaths: z.int().min(0),
  /** Time of the last crash. */
  diedMs: z.number(),
  isRunning: z.boolean(),
  /** The boot ID when the task started. A reboot or power cut is not blamed on the task. */
  boot: z.string(),
  /** The node's OOM kill count when the task started, if tracked. */
  memoryKills: z.number().optional(),
})
type Entry = z.infer<typeof Entry>
type MemoryKills = () => Promise<number | undefined>

/** The task was not started because it has crashed the process too often. */
export class QuarantinedError extends Error {
  override name = 'QuarantinedError'
  readonly deaths: number

  constructor(deaths: number) {
    super(`the task crashed the process ${deaths} times and will not be retried`)
    this.deaths = deaths
  }
}

export class CrashJournal {
  readonly #dir: string
  readonly #now: () => number
  readonly #boot: string
  readonly #memoryKills: MemoryKills
  readonly #entries = new Map<string, Entry>()
  readonly #interrupted = new Set<string>()
  readonly #suspects = new SerialQueue()
  readonly #changes = new SerialQueue()
  #isClosed = false

  private constructor(dir: string, now: () => number, boot: string, memoryKills: MemoryKills) {
    this.#dir = dir
    this.#now = now
    this.#boot = boot
    this.#memoryKills = memoryKills
  }

  /**
   * @param dir a dedicated directory, used by one process at a time
   * @param memoryKills returns the OOM kill count. If given, only crashes with an OOM kill are blamed on a task.
   */
  static async open(
    dir: string,
    now: () => number,
    memoryKills: MemoryKills = async () => Promise.resolve(undefined),
  ): Promise<CrashJournal> {
    const journal = new CrashJournal(dir, now, await readBootId(), memoryKills)
    for (const name of await listDirectory(dir).catch(() => [])) await journal.#load(join(dir, name))
    return journal
  }

  /**
   * Runs the task, or rejects with QuarantinedError. Tasks with one crash on record run serially to isolate the
   * culprit, so a task must never wait for another task in the same journal.
   * @param key identifies the task and everything that would justify a retry: input digest, memory limit, software
   * version, and the pod, so that users can force a retry by deleting it
   */
  async run<T>(key: string, work: () => Promise<T>): Promise<T> {
    const deaths = this.#countCrashes(this.#entries.get(key))
    if (deaths >= MAX_CRASHES) throw new QuarantinedError(deaths)
    if (deaths === 0) return this.#runTracked(key, work)
    return this.#suspects.run(async () => this.#runTracked(key, work))
  }

  /** True if the previous process exited during this task, for any reason, and the task has not succeeded since. */
  wasInterrupted(key: string): boolean {
    return this.#interrupted.has(key)
  }

  /** Lifts the task's quarantine and clears its crash count. */
  async forget(key: string): Promise<void> {
    const entry = this.#entries.get(key)
    if (entry && !entry.isRunning) await this.#end({ ...entry, deaths: 0 })
  }

  /** Call on clean shutdown, so that running tasks are not counted as crashes. */
  async close(): Promise<void> {
    this.#isClosed = true
    for (const entry of [...this.#entries.values()]) if (entry.isRunning) await this.#end(entry)
  }

  async #load(path: string): Promise<void> {
    const entry = await readRecord(path, Entry).catch(() => undefined)
    if (!entry) {
      await this.#change(async () => rm(path, { recursive: true, force: true }))
      return
    }
    if (entry.isRunning) this.#interrupted.add(entry.key)
    const deaths = this.#countCrashes(entry)
    const isToBlame = entry.isRunning && entry.boot === this.#boot && (await this.#mayHaveCausedOom(entry))
    await this.#end(isToBlame ? { ...entry, deaths: deaths + 1, diedMs: this.#now() } : { ...entry, deaths })
  }

  async #mayHaveCausedOom({ memoryKills }: Entry): Promise<boolean> {
    return memoryKills === undefined || memoryKills !== (await this.#memoryKills())
  }

  /** Returns the number of unexpired crashes. If the only crash has a timestamp in the future, it is ignored. */
  #countCrashes(entry: Entry | undefined): number {
    if (!entry) return 0
    const age = this.#now() - entry.diedMs
    const isCounted = entry.deaths >= MAX_CRASHES ? age < QUARANTINE_MS : age >= 0 && age < CRASH_WINDOW_MS
    return isCounted ? entry.deaths : 0
  }

  async #runTracked<T>(key: string, work: () => Promise<T>): Promise<T> {
    const before = this.#entries.get(key)
    const entry = { key, deaths: this.#countCrashes(before), diedMs: before?.diedMs ?? 0, boot: this.#boot }
    const memoryKills = await this.#memoryKills()
    if (!this.#isClosed) await this.#write({ ...entry, isRunning: true, memoryKills })
    try {
      const outcome = await work()
      this.#interrupted.delete(key)
      return outcome
    } finally {
      if (!this.#isClosed) await this.#end({ ...entry, deaths: 0 })
    }
  }

  async #end(entry: Omit<Entry, 'isRunning'>): Promise<void> {
    if (entry.deaths > 0) {
      await this.#write({ ...entry, isRunning: false })
      return
    }
    this.#entries.delete(entry.key)
    await this.#change(async () => rm(this.#path(entry.key), { force: true }))
  }

  async #write(entry: Entry): Promise<void> {
    this.#entries.set(entry.key, entry)
    await this.#change(async () => writeRecord(this.#path(entry.key), entry))
  }

  /** Serializes writes so that the last one wins. Disk errors are ignored and never block a task. */
  async #change(change: () => Promise<void>): Promise<void> {
    await this.#changes.run(change).catch(() => undefined)
  }

  #path(key: string): string {
    return join(this.#dir, `${digestHex(computeDigest(Buffer.from(key)))}.json`)
  }
}

/** Returns the kernel's boot ID, which changes on every reboot. */
export async function readBootId(): Promise<string> {
  return readFile('/proc/sys/kernel/random/boot_id', 'utf8').catch(() => '')
}
