// Tracks the edge controllers. Their endpoints are persisted, so training pods can be redirected immediately after a
// restart. Connection state and reports are in memory only.
import { join } from 'node:path'
import * as z from 'zod'
import type { ReleaseProblem } from '#federation/releases.ts'
import type { Parent, ParticipantState, TierReport } from '#federation/wire/generated/tributary.ts'
import type { PlannedZone } from '../plan/zones.ts'
import { listDirectory, readRecord, writeRecord } from '#util/files/records.ts'
import { FallbackNodes } from './fallback-nodes.ts'

/** A disconnected controller is treated as available for this long. Pods use the same timeout. */
export const LOST_AFTER_MS = 30_000
const MAX_FENCED = 100

/** Persisted state of a zone's edge controller. */
const ControllerRecord = z.object({
  /** The last hello. Absent until the controller named in the plan has connected. */
  hello: z
    .object({ pod: z.string(), epoch: z.number(), address: z.string(), certificate: z.string() })
    .optional(),
  /** Pods of earlier epochs, oldest first. They may never act for the zone again. */
  fenced: z.array(z.string()),
})
type ControllerRecord = z.infer<typeof ControllerRecord>

export interface ControllerEndpoint {
  readonly address: string
  readonly certificate: string
}

interface Connection {
  /** Opaque identity of the stream. */
  readonly session: unknown
  readonly sinceMs: number
  readonly release: string
}

interface ControllerState {
  /** The persisted state. */
  record: ControllerRecord
  connection?: Connection | undefined
  lastSeenMs?: number
  /** When the controller last showed that it was alive. See `NodeRecord.contactMs`. */
  contactMs?: number
  report?: CheckedReport | undefined
  /** The last controller to connect is too old for the campaign. Its successor counts as outdated until it connects. */
  outdated?: ReleaseProblem | undefined
  /** Set while a disconnected controller is in its grace period. */
  grace?: NodeJS.Timeout | undefined
}

export class EdgeControllers {
  readonly #directory: string
  readonly #onChange: () => void
  /** By zone. */
  readonly #states = new Map<string, ControllerState>()
  /** A zone's entries are cleared whenever its controller connects or disconnects. */
  readonly #fallback: FallbackNodes

  constructor(campaignDirectory: string, onChange: () => void) {
    this.#directory = join(campaignDirectory, 'controllers')
    this.#onChange = onChange
    this.#fallback = new FallbackNodes(onChange)
  }

  async load(): Promise<void> {
    for (const file of await listDirectory(this.#directory)) {
      if (!file.endsWith('.json')) continue
      const record = await readRecord(join(this.#directory, file), ControllerRecord)
      if (!record) continue
      const zone = file.slice(0, -'.json'.length)
      this.#getOrCreate(zone).record = record
      if (record.hello) this.#startGrace(zone)
    }
  }

  stop(): void {
    for (const state of this.#states.values()) endGrace(state)
    this.#fallback.stop()
  }

  /** The endpoint for this zone's pods, or undefined if its current controller is unavailable. */
  getEndpoint(zone: PlannedZone): Parent | undefined {
    const hello = this.#getHello(zone)
    const state = this.#states.get(zone.name)
    if (!hello || state?.outdated || (!state?.connection && !state?.grace)) return undefined
    const { address, certificate } = hello
    return { tier: zone.name, epoch: zone.epoch, address, certificate }
  }

  /** Whether this pod is a former controller of the zone. */
  isFenced(zone: string, pod: string): boolean {
    return this.#states.get(zone)?.record.fenced.includes(pod) ?? false
  }

  isConnected(zone: string): boolean {
    return this.#states.get(zone)?.connection !== undefined
  }

  /** The release of the connected controller. */
  getRelease(zone: string): string | undefined {
    return this.#states.get(zone)?.connection?.release
  }

  isOutdated(zone: string): boolean {
    return this.getReleaseProblem(zone) !== undefined
  }

  getReleaseProblem(zone: string): ReleaseProblem | undefined {
    return this.#states.get(zone)?.outdated
  }

  /** Returns 0 if the controller never connected. Returns `processStartMs` if a restart has erased the time. */
  lastSeenMs(zone: PlannedZone, processStartMs: number): number {
    return this.#states.get(zone.name)?.lastSeenMs ?? (this.#getHello(zone) ? processStartMs : 0)
  }

  /** Returns 0 if no controller of the zone has had contact with this process. */
  getContactMs(zone: string): number {
    return this.#states.get(zone)?.contactMs ?? 0
  }

  recordContact(zone: string, contactMs: number): void {
    this.#getOrCreate(zone).contactMs = Math.max(this.getContactMs(zone), contactMs)
  }

  getReport(zone: string): CheckedReport | undefined {
    return this.#states.get(zone)?.report
  }

  /** Records that a node could not reach its controller, but only if that controller stayed connected to the hub. */
  recordUnreachable(node: string, zone: PlannedZone, nowMs: number): void {
    const sinceMs = this.#states.get(zone.name)?.connection?.sinceMs ?? nowMs
    if (nowMs - sinceMs >= LOST_AFTER_MS) this.#fallback.add(zone.name, node)
  }

  /** Whether the node has temporarily fallen back to the hub. */
  hasFallenBack(node: string, zone: PlannedZone): boolean {
    return this.#fallback.isInFallback(zone.name, node)
  }

  /** The nodes that failed to reach the controller and have not connected to it since, sorted by name. */
  listFallbackNodes(zone: string): string[] {
    return this.#fallback.listNodes(zone)
  }

  /** Fences replaced controllers. Call before the new plan takes effect. */
  async replace(before: readonly PlannedZone[], now: readonly PlannedZone[], nowMs: number): Promise<void> {
    const pods = new Map(now.map(({ name, pod }) => [name, pod]))
    for (const { name, pod } of before) {
      if (pods.get(name) === pod) continue
      const state = this.#getOrCreate(name)
      const { hello, fenced } = state.record
      const others = fenced.filter((other) => other !== pod)
      const kept = hello && hello.pod !== pod ? { hello } : {}
      await this.#save(name, { ...kept, fenced: [...others, pod].slice(-MAX_FENCED) })
      if (state.connection) this.recordContact(name, nowMs)
      state.connection = undefined
      state.report = undefined
      this.#fallback.clear(name)
    }
  }

  async connect(zone: PlannedZone, endpoint: ControllerEndpoint, connection: Connection): Promise<void> {
    const { address, certificate } = endpoint
    const state = this.#getOrCreate(zone.name)
    const hello = { pod: zone.pod, epoch: zone.epoch, address, certificate }
    if (JSON.stringify(state.record.hello) !== JSON.stringify(hello))
      await this.#save(zone.name, { ...state.record, hello })
    state.connection = connection
    state.outdated = undefined
    this.#fallback.clear(zone.name)
    endGrace(state)
  }

  /** The controller counts as connected, so that it is not replaced in vain. Nobody learns its endpoint. */
  connectOutdated(zone: PlannedZone, connection: Connection, problem: ReleaseProblem): void {
    const state = this.#getOrCreate(zone.name)
    state.connection = connection
    state.outdated = problem
    endGrace(state)
  }

  /** Ignored if a newer stream has replaced this session. */
  disconnect(zone: string, session: unknown, nowMs: number, silentMs = 0): void {
    const state = this.#getOrCreate(zone)
    if (state.connection?.session !== session) return
    state.connection = undefined
    // The controller was alive until now, even if its last message is old.
    state.lastSeenMs = nowMs
    this.recordContact(zone, nowMs - silentMs)
    this.#fallback.clear(zone)
    this.#startGrace(zone)
    this.#onChange()
  }

  markSeen(zone: string, nowMs: number): void {
    this.#getOrCreate(zone).lastSeenMs = nowMs
    this.recordContact(zone, nowMs)
  }

  report(zone: string, report: CheckedReport): void {
    this.#getOrCreate(zone).report = report
    for (const { node, connected } of report.participants.values())
      if (connected) this.#fallback.markConnected(zone, node)
  }

  #getOrCreate(zone: string): ControllerState {
    return this.#states.getOrInsertComputed(zone, () => ({ record: { fenced: [] } }))
  }

  #getHello({ name, pod, epoch }: PlannedZone): ControllerRecord['hello'] {
    const hello = this.#states.get(name)?.record.hello
    return hello?.pod === pod && hello.epoch === epoch ? hello : undefined
  }

  #startGrace(zone: string): void {
    const state = this.#getOrCreate(zone)
    endGrace(state)
    const expire = (): void => {
      state.grace = undefined
      this.#onChange()
    }
    state.grace = setTimeout(expire, LOST_AFTER_MS).unref()
  }

  async #save(zone: string, record: ControllerRecord): Promise<void> {
    await writeRecord(join(this.#directory, `${zone}.json`), record)
    this.#getOrCreate(zone).record = record
  }
}

function endGrace(state: ControllerState): void {
  clearTimeout(state.grace)
  state.grace = undefined
}

/** A controller's report, truncated and restricted to the nodes of its zone. */
export interface CheckedReport extends Omit<TierReport, 'participants' | 'transferred' | 'silences'> {
  readonly participants: ReadonlyMap<string, ParticipantState>
  /** When each disconnected node was last heard from, on our clock. */
  readonly contactsMs: ReadonlyMap<string, number>
}

const MAX_REASON_LENGTH = 64
const MAX_MESSAGE_LENGTH = 512

export function sanitizeReport(
  { transferred: _counted, silences, ...report }: TierReport,
  members: ReadonlySet<string>,
  nowMs: number,
): CheckedReport {
  const silent = Object.entries(silences?.milliseconds ?? {}).filter(([node]) => members.has(node))
  const own = report.participants.filter(({ node }) => members.has(node))
  return {
    ...report,
    problemReason: report.problemReason.slice(0, MAX_REASON_LENGTH),
    problemMessage: report.problemMessage.slice(0, MAX_MESSAGE_LENGTH),
    givenUp: report.givenUp.filter((node) => members.has(node)),
    participants: new Map(own.map((state) => [state.node, state])),
    contactsMs: new Map(silent.map(([node, ms]) => [node, nowMs - ms])),
  }
}
