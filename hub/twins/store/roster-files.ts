// Persists each profile's plan and device names, so that a restarted hub still lists the devices of a node that is away.
// Predictions are never written to the volume. The files are safe to lose: operator and collectors resend everything.
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Logger } from 'pino'
import * as z from 'zod'
import { listDirectory, readRecord, writeRecord } from '#util/files/records.ts'
import { STORE_LIMITS } from './node-twins.ts'
import { ValidPlan } from './plan.ts'
import { isDeviceName } from './update.ts'

const Roster = z.array(
  z.object({ node: z.string(), dataset: z.string(), devices: z.array(z.string().refine(isDeviceName)) }),
)
export type Roster = z.infer<typeof Roster>

const RosterRecord = z.object({ formatVersion: z.literal(1), plan: ValidPlan, roster: Roster })
type Content = Omit<z.infer<typeof RosterRecord>, 'formatVersion'>

/** Devices appear in bursts, and a large roster takes milliseconds to serialize. */
const SAVE_DELAY_MS = 5_000

export class RosterFiles {
  readonly #directory: string
  readonly #logger: Logger
  readonly #read: (uid: string) => Content | undefined
  readonly #unsaved = new Set<string>()
  #timer: NodeJS.Timeout | undefined
  #saving = Promise.resolve()
  #isStopped = false

  /** @param read returns undefined for a profile that is gone */
  constructor(hubDirectory: string, logger: Logger, read: (uid: string) => Content | undefined) {
    this.#directory = join(hubDirectory, 'twins')
    this.#logger = logger
    this.#read = read
  }

  async load(): Promise<Content[]> {
    const found: Content[] = []
    for (const name of await listDirectory(this.#directory)) {
      try {
        const record = await readRecord(join(this.#directory, name), RosterRecord, STORE_LIMITS.hubBytes)
        if (record) found.push(record)
      } catch (error) {
        this.#logger.warn(
          { err: error },
          'skipping an unreadable list of twins; connected nodes resend theirs',
        )
      }
    }
    return found
  }

  saveSoon(uid: string): void {
    if (this.#isStopped) return
    this.#unsaved.add(uid)
    this.#timer ??= setTimeout(() => this.#queueSaves(), SAVE_DELAY_MS)
  }

  /** Never rejects: twins are served even if the disk is full. */
  flush(): Promise<void> {
    this.#queueSaves()
    return this.#saving
  }

  #queueSaves(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    const uids = [...this.#unsaved]
    this.#unsaved.clear()
    this.#saving = this.#saving.then(async () => {
      for (const uid of uids) await this.#save(uid)
    })
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.flush()
  }

  async #save(uid: string): Promise<void> {
    const path = join(this.#directory, `${uid}.json`)
    const content = this.#read(uid)
    try {
      await (content ? writeRecord(path, { formatVersion: 1, ...content }) : rm(path, { force: true }))
    } catch (error) {
      this.#logger.warn({ err: error, uid }, 'failed to save the list of twins; retrying')
      this.saveSoon(uid)
    }
  }
}
