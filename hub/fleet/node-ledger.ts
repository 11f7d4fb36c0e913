// Each node's power and the bytes that it has used, across campaigns and models. The file is written at most every
// 10 s and on shutdown, so a crash loses no more than that.
import { join } from 'node:path'
import type { Logger } from 'pino'
import * as z from 'zod'
import type { Power, UsedBytes } from '#federation/wire/generated/tributary.ts'
import type { WallClock } from '#util/clock.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { readRecord, writeRecord } from '#util/files/records.ts'
import { SerialQueue } from '#util/serial-queue.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
/** Older reports say nothing about the battery, and must not keep a campaign waiting. Fetchers report every 2 min. */
const POWER_KEPT_MS = 2 * HOUR_MS
/** After a start, nodes have this long to report again. Otherwise a long outage would have empty batteries asked. */
const RECONNECT_MS = 600_000
const EXPIRY_INTERVAL_MS = 60_000
const SAVE_INTERVAL_MS = 10_000
const MAX_FILE_BYTES = 128 * 1024 * 1024

const LedgerFile = z.object({
  formatVersion,
  nodes: z.array(
    z.object({
      node: z.string(),
      power: z.object({ onMains: z.boolean(), chargePercent: z.number().optional() }).optional(),
      reportedMs: z.number(),
      /** Pairs of the hour in which the bytes expire, counted from 1970, and the bytes. */
      usage: z.array(z.tuple([z.number(), z.number()])),
    }),
  ),
})

/** `power` and `usage` are replaced, never modified. */
interface Entry {
  power: Power | undefined
  /** When the node last reported its power. An unchanged report updates it once an hour. */
  reportedMs: number
  usage: UsedBytes[]
}

export class NodeLedger {
  readonly #path: string
  readonly #clock: WallClock
  readonly #logger: Logger
  readonly #nodes = new Map<string, Entry>()
  readonly #writes = new SerialQueue()
  /** Set while there are unsaved changes. */
  #saveTimer: NodeJS.Timeout | undefined
  #isStopped = false
  readonly #startedMs: number
  #expiredMs = -Infinity

  constructor({ directory, clock, logger }: { directory: string; clock: WallClock; logger: Logger }) {
    this.#path = join(directory, 'nodes.json')
    this.#clock = clock
    this.#logger = logger
    this.#startedMs = clock.now()
  }

  get nodes(): ReadonlyMap<string, Readonly<Entry>> {
    if (Math.abs(this.#clock.now() - this.#expiredMs) >= EXPIRY_INTERVAL_MS) this.#dropExpired()
    return this.#nodes
  }

  async load(): Promise<void> {
    const file = await readRecord(this.#path, LedgerFile, MAX_FILE_BYTES)
    for (const { node, power, reportedMs, usage } of file?.nodes ?? []) {
      const used = usage.map(([hour, bytes]) => ({ bytes, expiresUnixMs: hour * HOUR_MS }))
      this.#nodes.set(node, { power, reportedMs, usage: used })
    }
  }

  addBytes(node: string | undefined, bytes: number): void {
    if (node === undefined || bytes <= 0) return
    const nowMs = this.#clock.now()
    const expiresUnixMs = (Math.floor(nowMs / HOUR_MS) + 1) * HOUR_MS + DAY_MS
    const entry = this.#getEntry(node)
    // An entry expires later than this hour's only if the clock was set back. It must not block the node for longer.
    const recent = entry.usage.filter((used) => used.expiresUnixMs >= expiresUnixMs)
    const earlier = entry.usage.filter(
      (used) => used.expiresUnixMs > nowMs && used.expiresUnixMs < expiresUnixMs,
    )
    const total = recent.reduce((sum, used) => sum + used.bytes, bytes)
    entry.usage = [...earlier, { bytes: Math.min(total, Number.MAX_SAFE_INTEGER), expiresUnixMs }]
    this.#scheduleSave()
  }

  /** @param power undefined if the node has no battery, or does not say */
  setPower(node: string, power: Power | undefined): void {
    if (!power && !this.#nodes.get(node)?.power) return
    const entry = this.#getEntry(node)
    const nowMs = this.#clock.now()
    const isSame =
      entry.power?.onMains === power?.onMains && entry.power?.chargePercent === power?.chargePercent
    if (isSame && Math.abs(nowMs - entry.reportedMs) < HOUR_MS) return
    Object.assign(entry, { power, reportedMs: nowMs })
    this.#scheduleSave()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#writes.run(async () => this.#save())
  }

  #getEntry(node: string): Entry {
    return this.#nodes.getOrInsertComputed(node, () => ({ power: undefined, reportedMs: 0, usage: [] }))
  }

  #scheduleSave(): void {
    if (this.#isStopped) return
    this.#saveTimer ??= setTimeout(() => this.#writes.add(async () => this.#save()), SAVE_INTERVAL_MS).unref()
  }

  async #save(): Promise<void> {
    if (!this.#saveTimer) return
    clearTimeout(this.#saveTimer)
    this.#saveTimer = undefined
    this.#dropExpired()
    const nodes = [...this.#nodes].map(([node, { power, reportedMs, usage }]) => ({
      node,
      power,
      reportedMs,
      usage: usage.map(({ expiresUnixMs, bytes }) => [expiresUnixMs / HOUR_MS, bytes]),
    }))
    await writeRecord(this.#path, { formatVersion: 1, nodes }).catch((error: unknown) => {
      this.#logger.warn({ err: error }, "failed to persist the nodes' power and used bytes")
      this.#scheduleSave()
    })
  }

  #dropExpired(): void {
    const nowMs = this.#clock.now()
    this.#expiredMs = nowMs
    const isSettled = Math.abs(nowMs - this.#startedMs) >= RECONNECT_MS
    for (const [node, entry] of this.#nodes) {
      if (isSettled && Math.abs(nowMs - entry.reportedMs) >= POWER_KEPT_MS) entry.power = undefined
      if (!entry.power && entry.usage.every(({ expiresUnixMs }) => expiresUnixMs <= nowMs))
        this.#nodes.delete(node)
    }
  }
}
