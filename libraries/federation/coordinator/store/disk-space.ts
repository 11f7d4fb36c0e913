// Reserves disk space for uploads. An update is admitted only if it leaves room for records and a merge. A merge frees
// more than it uses, so a disk filled by updates recovers on its own. The whole update must fit, so that started
// uploads can finish. Idle partial uploads are evicted when space is short.
import { dirname } from 'node:path'
import { formatMiB } from '#util/text/bytes.ts'
import { RequestError } from '../errors.ts'
import { getFileSize } from '#util/files/records.ts'
import { reclaimSpace } from '#util/files/reclaim-space.ts'
import { readVolumeUsage } from '#util/files/volume-usage.ts'
import type { WallClock } from '#util/clock.ts'

/** Space reserved for records (plans, acceptances, commits), a few hundred bytes per node and round. */
export const RECORDS_RESERVE_BYTES = 8 * 1024 * 1024

export async function freeBytes(directory: string): Promise<number> {
  return (await readVolumeUsage(directory)).freeBytes
}

/** An update about to be uploaded, in one or more requests. */
export interface SpaceRequest {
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

export interface DiskSpaceContext {
  readonly clock: WallClock
  /** Deletes partial uploads in idle directories. */
  readonly dropPartials: (isIdle: (dir: string) => boolean) => Promise<void>
}

/** How long a reservation lasts between two requests. An active client returns within 30 s. */
const RESERVATION_TTL_MS = 60_000

export class DiskSpace {
  readonly #context: DiskSpaceContext
  /** The bytes still expected for each upload directory. The number decreases only when a request ends. */
  readonly #reservations = new Map<string, { readonly bytes: number; readonly untilMs: number }>()
  #dropping: Promise<void> | undefined

  constructor(context: DiskSpaceContext) {
    this.#context = context
  }

  /** Reserves space for the whole update and runs `work`. Throws DiskFull before any write if space is short. */
  async reserve<T>(request: SpaceRequest, work: () => Promise<T>): Promise<T> {
    const dir = dirname(request.path)
    const bytes = request.length - request.offset
    const isReserved = !this.#isIdle(dir) && (this.#reservations.get(dir)?.bytes ?? 0) >= bytes
    this.#reservations.set(dir, { bytes, untilMs: Number.POSITIVE_INFINITY })
    try {
      await this.#ensureSpace(request, isReserved)
    } catch (error) {
      this.#reservations.delete(dir)
      throw error
    }
    try {
      return await work()
    } finally {
      await this.#reserveRemainder(request)
    }
  }

  /** Free bytes that are not reserved for any update. */
  async free(directory: string): Promise<number> {
    return (await freeBytes(directory)) - this.#reservedBytes()
  }

  async #ensureSpace(request: SpaceRequest, isReserved: boolean): Promise<void> {
    if (await this.#fits(request, isReserved)) return
    await reclaimSpace()
    if (await this.#fits(request, isReserved)) return
    await this.#dropPartials()
    if (await this.#fits(request, isReserved)) return
    const { length, offset, left } = request
    const free = formatMiB(await this.#freeFor(request, isReserved))
    throw new RequestError(
      'diskFull',
      'DiskFull',
      `the disk has ${free} free; an update of ${formatMiB(length - offset)} must leave ${formatMiB(left)} for records and merging`,
      { 'retry-after': '5' },
    )
  }

  /** Concurrent callers share one eviction pass. */
  async #dropPartials(): Promise<void> {
    this.#dropping ??= this.#context
      .dropPartials((dir) => this.#isIdle(dir))
      .finally(() => (this.#dropping = undefined))
    return this.#dropping
  }

  async #fits(request: SpaceRequest, isReserved: boolean): Promise<boolean> {
    return (await this.#freeFor(request, isReserved)) - (request.length - request.offset) >= request.left
  }

  /** Returns the space free for this update. With `isReserved`, ignores reservations to avoid double counting. */
  async #freeFor({ directory, length, offset }: SpaceRequest, isReserved: boolean): Promise<number> {
    return isReserved ? freeBytes(directory) : (await this.free(directory)) + (length - offset)
  }

  #reservedBytes(): number {
    let sum = 0
    for (const [dir, { bytes }] of this.#reservations) {
      if (this.#isIdle(dir)) this.#reservations.delete(dir)
      else sum += bytes
    }
    return sum
  }

  #isIdle(dir: string): boolean {
    return (this.#reservations.get(dir)?.untilMs ?? 0) <= this.#context.clock.now()
  }

  async #reserveRemainder({ path, length, offset }: SpaceRequest): Promise<void> {
    const missing = length - ((await getFileSize(path)) ?? length)
    // Never grow the reservation here. A client that restarts its upload must reserve again.
    const bytes = Math.min(missing, length - offset)
    if (bytes <= 0) this.#reservations.delete(dirname(path))
    else
      this.#reservations.set(dirname(path), {
        bytes,
        untilMs: this.#context.clock.now() + RESERVATION_TTL_MS,
      })
  }
}
