// One memory budget for everything that clients make the server allocate. Memory is reserved before allocation and
// checked against the process's actual usage, so loaded models shrink the budget automatically.
import { setTimeout as delay } from 'node:timers/promises'
import { getHeapStatistics } from 'node:v8'

import { collectGarbage, privateMemory } from '#util/process/memory.ts'

import { formatMiB } from '#util/text/bytes.ts'
import { HttpError } from './errors.ts'

const KIB = 1024
const MIB = 1024 * KIB
/** The rest of the limit is for code, socket buffers, garbage and small requests. */
const USABLE_SHARE = 7 / 8
/** Small requests have their own pool, so that large requests and models cannot starve them. */
const SMALL_BYTES = 512 * KIB
const SMALL_SHARE = 1 / 32
/** A stalled connection takes about 64 KiB, so all connections together use at most 1/8 of the memory limit. */
const LIMIT_PER_CONNECTION = 512 * KIB
const MAX_CONNECTIONS = 16_384
/** Garbage collection blocks for tens of milliseconds, so force it only if it can free this many bytes. */
const GC_THRESHOLD_BYTES = 8 * MIB
const COLLECT_INTERVAL_MS = 1_000
const DRAIN_STEP_MS = 100
const DRAIN_STEPS = 300

/** One request's share of the budget. */
export interface Reservation {
  readonly bytes: number
  /** `heapBytes` is the JS heap part of `bytes`. Throws 413 if the bytes can never fit, or 503 if they may later. */
  readonly add: (bytes: number, heapBytes?: number) => void
  /** @throws HttpError 413 if this many additional bytes can never fit */
  readonly assertPossible: (bytes: number) => void
  readonly shrinkTo: (bytes: number) => void
}

export interface MemoryProbe {
  readonly usedBytes: () => number
  readonly heap: () => { readonly limitBytes: number; readonly usedBytes: number }
  readonly collect: () => void
}

const OWN_PROCESS: MemoryProbe = {
  usedBytes: privateMemory,
  heap: () => {
    const { heap_size_limit: limit, used_heap_size: usedBytes } = getHeapStatistics()
    // V8's limit includes the young generation, which cannot hold large long-lived objects.
    return { limitBytes: limit * 0.8, usedBytes }
  },
  collect: collectGarbage,
}

export class RequestBudget {
  readonly maximumConnections: number
  readonly #usableBytes: number
  readonly #smallPoolBytes: number
  readonly #probe: MemoryProbe
  #reserved = 0
  #reservedBySmall = 0
  #loadingBytes = 0
  /** Lowest memory usage since the last model load. */
  #idleBytes: number
  #garbageBytes = 0
  #lastGcAtMs = -Infinity

  constructor(limitBytes: number, probe: MemoryProbe = OWN_PROCESS) {
    this.maximumConnections = Math.min(MAX_CONNECTIONS, Math.ceil(limitBytes / LIMIT_PER_CONNECTION))
    this.#usableBytes = limitBytes * USABLE_SHARE
    this.#smallPoolBytes = limitBytes * SMALL_SHARE
    this.#probe = probe
    this.#idleBytes = probe.usedBytes()
  }

  get reservedBytes(): number {
    return this.#reserved
  }

  /** Opens an empty reservation. The caller releases it with `shrinkTo(0)`. */
  open(): Reservation {
    const resize = (bytes: number) => {
      this.#reserved += bytes - reservation.bytes
      this.#reservedBySmall += smallPart(bytes) - smallPart(reservation.bytes)
      this.#garbageBytes += Math.max(0, reservation.bytes - bytes)
      reservation.bytes = bytes
    }
    const reservation = {
      bytes: 0,
      add: (bytes: number, heapBytes = 0) => {
        this.#admit(reservation.bytes, bytes, heapBytes)
        resize(reservation.bytes + Math.ceil(bytes))
      },
      assertPossible: (bytes: number) => this.#assertPossible(reservation.bytes + bytes, 0),
      shrinkTo: (bytes: number) => resize(Math.min(bytes, reservation.bytes)),
    }
    return reservation
  }

  /** Records bytes that were received and then discarded. They are now garbage. */
  noteDiscarded(bytes: number): void {
    this.#garbageBytes += bytes
    if (this.#garbageBytes >= GC_THRESHOLD_BYTES && this.#probe.usedBytes() > this.#usableBytes)
      this.#collect()
  }

  /** Gives a model load priority over large requests, so that clients cannot take the model's memory. */
  async whileLoading<Outcome>(bytes: number, load: () => Promise<Outcome>): Promise<Outcome> {
    this.#loadingBytes += bytes
    try {
      const mustWait = () => this.#reserved > this.#reservedBySmall && !this.#fits(0, 0)
      for (let step = 0; step < DRAIN_STEPS && mustWait(); step++) await delay(DRAIN_STEP_MS)
      // A smoke test gets only the memory that this process leaves free, so collect garbage first.
      if (this.#garbageBytes >= GC_THRESHOLD_BYTES || !this.#fits(0, 0)) this.#collect()
      return await load()
    } finally {
      this.#loadingBytes -= bytes
      this.#idleBytes = this.#probe.usedBytes()
      // The load has left garbage of unknown size.
      this.#lastGcAtMs = -Infinity
    }
  }

  #admit(reserved: number, bytes: number, heapBytes: number): void {
    const total = reserved + bytes
    if (total <= SMALL_BYTES && this.#reservedBySmall + bytes <= this.#smallPoolBytes) return
    // The request's earlier reservation is already part of the measured usage; do not count it twice.
    if (this.#holdsWithoutGarbage(() => this.#fits(bytes - reserved, heapBytes))) return
    this.#assertPossible(total, heapBytes)
    const message = `not enough free memory for this request (about ${formatMiB(total, 'ceil')}); retry, or send a smaller batch`
    throw new HttpError(503, message)
  }

  #assertPossible(bytes: number, heapBytes: number): void {
    if (bytes <= SMALL_BYTES) return
    const mayFit = this.#holdsWithoutGarbage(() => this.#mayFitAlone(bytes))
    const { limitBytes } = this.#probe.heap()
    if (mayFit && heapBytes <= limitBytes) return
    const maxBytes = Math.max(SMALL_BYTES, this.#usableBytes - this.#idleBytes)
    const [needed, limit] = mayFit ? [heapBytes, limitBytes] : [bytes, maxBytes]
    const remedy = 'send a smaller batch, or raise agent.resources.limits.memory'
    throw new HttpError(
      413,
      `the request needs about ${formatMiB(needed, 'ceil')} of memory, the limit is ${formatMiB(limit, 'ceil')}; ${remedy}`,
    )
  }

  /** Clients do not repeat a request after 413, so this assumes that running requests will free all they reserved. */
  #mayFitAlone(bytes: number): boolean {
    const withoutRequests = Math.max(0, this.#measure() - this.#reserved)
    return bytes <= this.#usableBytes - Math.min(this.#idleBytes, withoutRequests)
  }

  /** If `check` fails, tries it again after a garbage collection, unless a recent one has left little to free. */
  #holdsWithoutGarbage(check: () => boolean): boolean {
    if (check()) return true
    const isDue = performance.now() - this.#lastGcAtMs >= COLLECT_INTERVAL_MS
    if (isDue || this.#garbageBytes >= GC_THRESHOLD_BYTES) this.#collect()
    return check()
  }

  #fits(bytes: number, heapBytes: number): boolean {
    if (this.#measure() + this.#reserved + this.#loadingBytes + bytes > this.#usableBytes) return false
    if (heapBytes === 0) return true
    const heap = this.#probe.heap()
    return heap.usedBytes + heapBytes <= heap.limitBytes
  }

  #measure(): number {
    const used = this.#probe.usedBytes()
    this.#idleBytes = Math.min(this.#idleBytes, used)
    return used
  }

  #collect(): void {
    this.#probe.collect()
    this.#garbageBytes = 0
    this.#lastGcAtMs = performance.now()
  }
}

function smallPart(bytes: number): number {
  return bytes <= SMALL_BYTES ? bytes : 0
}
