// Reserves disk space for uploads. An update is admitted only if it leaves enough for records and for a merge, which
// frees more than it uses, so a disk filled by updates recovers on its own. The whole update must fit, so that started
// uploads can finish. Idle partial uploads are evicted when space is short.
import { statfs } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { Clock } from '../clock.ts'
import { RequestError } from '../errors.ts'
import { sizeOf } from './files.ts'
import { giveBackAll } from './full-disk.ts'

/** Space reserved for records (plans, acceptances, commits), a few hundred bytes per node and round. */
export const RECORDS_RESERVE_BYTES = 8 * 1024 * 1024

/** Free bytes on the file system that contains this directory. */
export async function freeBytes(directory: string): Promise<number> {
  const { bavail, bsize } = await statfs(directory)
  return bavail * bsize
}

export function sayBytes(bytes: number): string {
  return `${(Math.max(0, bytes) / 1024 / 1024).toFixed(1)} MiB`
}

/** An update about to be uploaded, in one or more requests. */
export interface WantedRoom {
  /** Any directory on the target file system. */
  readonly directory: string
  /** Destination file. No other upload in progress uses the same directory. */
  readonly path: string
  /** Total size of the update; `offset` bytes of it are already stored. */
  readonly length: number
  readonly offset: number
  /** Bytes that must remain free once the update is complete. */
  readonly left: number
}

export interface RoomContext {
  readonly clock: Clock
  /** Deletes partial uploads in idle directories. */
  readonly dropPartials: (isIdle: (folder: string) => boolean) => Promise<void>
}

/** How long a reservation lasts between two requests. An active client returns within 30 s. */
const KEPT_MS = 60_000

export class Room {
  readonly #context: RoomContext
  /** Outstanding bytes by upload directory. Bytes written by a running request are not yet subtracted. */
  readonly #promised = new Map<string, { readonly bytes: number; readonly untilMs: number }>()
  #dropping: Promise<void> | undefined

  constructor(context: RoomContext) {
    this.#context = context
  }

  /**
   * Runs an upload request and keeps space reserved for the rest of the update. Rejects with DiskFull before writing
   * anything if the whole update does not fit.
   */
  async with<T>(wanted: WantedRoom, work: () => Promise<T>): Promise<T> {
    const folder = dirname(wanted.path)
    const bytes = wanted.length - wanted.offset
    const isKept = !this.#isIdle(folder) && (this.#promised.get(folder)?.bytes ?? 0) >= bytes
    this.#promised.set(folder, { bytes, untilMs: Number.POSITIVE_INFINITY })
    try {
      await this.#find(wanted, isKept)
    } catch (error) {
      this.#promised.delete(folder)
      throw error
    }
    try {
      return await work()
    } finally {
      await this.#keepForRest(wanted)
    }
  }

  /** Free bytes that are not reserved for any update. */
  async free(directory: string): Promise<number> {
    return (await freeBytes(directory)) - this.#promisedBytes()
  }

  async #find(wanted: WantedRoom, isKept: boolean): Promise<void> {
    if (await this.#isThere(wanted, isKept)) return
    await giveBackAll()
    if (await this.#isThere(wanted, isKept)) return
    await this.#dropPartials()
    if (await this.#isThere(wanted, isKept)) return
    const { length, offset, left } = wanted
    const free = sayBytes(await this.#freeFor(wanted, isKept))
    throw new RequestError(
      'diskFull',
      'DiskFull',
      `the disk has ${free} free; an update of ${sayBytes(length - offset)} must leave ${sayBytes(left)} for records and merging`,
      { 'retry-after': '5' },
    )
  }

  /** Concurrent callers share one eviction pass. */
  async #dropPartials(): Promise<void> {
    this.#dropping ??= this.#context
      .dropPartials((folder) => this.#isIdle(folder))
      .finally(() => (this.#dropping = undefined))
    return this.#dropping
  }

  async #isThere(wanted: WantedRoom, isKept: boolean): Promise<boolean> {
    return (await this.#freeFor(wanted, isKept)) - (wanted.length - wanted.offset) >= wanted.left
  }

  /**
   * Free bytes not reserved for other updates.
   * @param isReserved the update has a reservation, so skip the others, whose bytes in flight would count twice
   */
  async #freeFor({ directory, length, offset }: WantedRoom, isKept: boolean): Promise<number> {
    return isKept ? freeBytes(directory) : (await this.free(directory)) + (length - offset)
  }

  #promisedBytes(): number {
    let sum = 0
    for (const [folder, { bytes }] of this.#promised) {
      if (this.#isIdle(folder)) this.#promised.delete(folder)
      else sum += bytes
    }
    return sum
  }

  #isIdle(folder: string): boolean {
    return (this.#promised.get(folder)?.untilMs ?? 0) <= this.#context.clock.now()
  }

  async #keepForRest({ path, length, offset }: WantedRoom): Promise<void> {
    const missing = length - ((await sizeOf(path)) ?? length)
    // Never grow the reservation here. A client that restarts its upload must reserve again.
    const bytes = Math.min(missing, length - offset)
    if (bytes <= 0) this.#promised.delete(dirname(path))
    else this.#promised.set(dirname(path), { bytes, untilMs: this.#context.clock.now() + KEPT_MS })
  }
}
