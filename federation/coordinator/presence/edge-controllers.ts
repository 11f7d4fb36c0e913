// Tracks the edge controllers. Addresses and certificates are persisted, so training pods can be redirected immediately
// after a restart. Connection state and reports are in memory only. A disconnected controller counts as available for a
// 30 s grace period.
import { join } from 'node:path'
import type { Parent, ParticipantState, TierReport } from '#federation/wire/generated/tributary.ts'
import type { PlannedZone } from '../plan/zones.ts'
import { listDirectory, readRecord, writeRecord } from '../store/files.ts'
import { ControllerRecord } from '../store/records.ts'
import { OutOfReach } from './out-of-reach.ts'

/** Grace period for a controller disconnected from the hub. Pods leave a silent controller after the same time. */
export const LOST_AFTER_MS = 30_000
/** Maximum number of fenced pods stored per zone. */
const MOST_FENCED = 100

export interface Introduction {
  readonly address: string
  readonly certificate: string
}

interface Connection {
  /** Opaque identity of the stream. */
  readonly session: unknown
  readonly sinceMs: number
}

interface Known {
  /** The persisted state. */
  record: ControllerRecord
  connection?: Connection | undefined
  lastSeenMs?: number
  report?: CheckedReport | undefined
  /** Set while a disconnected controller is in its grace period. */
  grace?: NodeJS.Timeout | undefined
}

export class EdgeControllers {
  readonly #directory: string
  readonly #onChange: () => void
  /** By zone. */
  readonly #known = new Map<string, Known>()
  /** Reset for a zone whenever its controller connects or disconnects. */
  readonly #outOfReach: OutOfReach

  constructor(campaignDirectory: string, onChange: () => void) {
    this.#directory = join(campaignDirectory, 'controllers')
    this.#onChange = onChange
    this.#outOfReach = new OutOfReach(onChange)
  }

  async load(): Promise<void> {
    for (const file of await listDirectory(this.#directory)) {
      if (!file.endsWith('.json')) continue
      const record = await readRecord(join(this.#directory, file), ControllerRecord)
      if (!record) continue
      const zone = file.slice(0, -'.json'.length)
      this.#of(zone).record = record
      if (record.hello) this.#expectBack(zone)
    }
  }

  stop(): void {
    for (const known of this.#known.values()) endGrace(known)
    this.#outOfReach.stop()
  }

  /** The endpoint for this zone's pods, or undefined if its current controller is unavailable. */
  introductionOf(zone: PlannedZone): Parent | undefined {
    const hello = this.#helloOf(zone)
    const known = this.#known.get(zone.name)
    if (!hello || (!known?.connection && !known?.grace)) return undefined
    const { address, certificate } = hello
    return { tier: zone.name, epoch: zone.epoch, address, certificate }
  }

  /** Whether this pod is a former controller of the zone. */
  isFenced(zone: string, pod: string): boolean {
    return this.#known.get(zone)?.record.fenced.includes(pod) ?? false
  }

  isConnected(zone: string): boolean {
    return this.#known.get(zone)?.connection !== undefined
  }

  /**
   * Returns 0 if the current controller has never connected. The time is not persisted, so a controller known before a
   * restart counts as last seen when this process started.
   */
  lastSeenMs(zone: PlannedZone, processBeganMs: number): number {
    return this.#known.get(zone.name)?.lastSeenMs ?? (this.#helloOf(zone) ? processBeganMs : 0)
  }

  reportOf(zone: string): CheckedReport | undefined {
    return this.#known.get(zone)?.report
  }

  /** Records that a node could not reach the controller. Ignored unless the hub could reach it throughout. */
  wasSilentTo(node: string, zone: PlannedZone, nowMs: number): void {
    const sinceMs = this.#known.get(zone.name)?.connection?.sinceMs ?? nowMs
    if (nowMs - sinceMs >= LOST_AFTER_MS) this.#outOfReach.add(zone.name, node)
  }

  /** Whether the node has temporarily fallen back to the hub. */
  isOutOfReachOf(node: string, zone: PlannedZone): boolean {
    return this.#outOfReach.belongsHere(zone.name, node)
  }

  /** Sorted nodes that could not reach the controller and that it has not since reported as connected. */
  outOfReach(zone: string): string[] {
    return this.#outOfReach.nodesOf(zone)
  }

  /** Fences replaced controllers. Call before the new plan takes effect. */
  async replace(before: readonly PlannedZone[], now: readonly PlannedZone[]): Promise<void> {
    const pods = new Map(now.map(({ name, pod }) => [name, pod]))
    for (const { name, pod } of before) {
      if (pods.get(name) === pod) continue
      const known = this.#of(name)
      const { hello, fenced } = known.record
      const others = fenced.filter((other) => other !== pod)
      const kept = hello && hello.pod !== pod ? { hello } : {}
      await this.#save(name, { ...kept, fenced: [...others, pod].slice(-MOST_FENCED) })
      known.connection = undefined
      known.report = undefined
      this.#outOfReach.forget(name)
    }
  }

  async connect(zone: PlannedZone, introduction: Introduction, connection: Connection): Promise<void> {
    const { address, certificate } = introduction
    const known = this.#of(zone.name)
    const hello = { pod: zone.pod, epoch: zone.epoch, address, certificate }
    if (JSON.stringify(known.record.hello) !== JSON.stringify(hello))
      await this.#save(zone.name, { ...known.record, hello })
    known.connection = connection
    this.#outOfReach.forget(zone.name)
    endGrace(known)
  }

  /** Ignored if a newer stream has replaced this session. */
  disconnect(zone: string, session: unknown, nowMs: number): void {
    const known = this.#of(zone)
    if (known.connection?.session !== session) return
    known.connection = undefined
    // The controller was alive until now, even if its last message is old.
    known.lastSeenMs = nowMs
    this.#outOfReach.forget(zone)
    this.#expectBack(zone)
    this.#onChange()
  }

  seen(zone: string, nowMs: number): void {
    this.#of(zone).lastSeenMs = nowMs
  }

  report(zone: string, report: CheckedReport): void {
    this.#of(zone).report = report
    for (const { node, connected } of report.participants.values())
      if (connected) this.#outOfReach.reached(zone, node)
  }

  #of(zone: string): Known {
    const known = this.#known.get(zone) ?? { record: { fenced: [] } }
    this.#known.set(zone, known)
    return known
  }

  #helloOf({ name, pod, epoch }: PlannedZone): ControllerRecord['hello'] {
    const hello = this.#known.get(name)?.record.hello
    return hello?.pod === pod && hello.epoch === epoch ? hello : undefined
  }

  #expectBack(zone: string): void {
    const known = this.#of(zone)
    endGrace(known)
    const over = (): void => {
      known.grace = undefined
      this.#onChange()
    }
    known.grace = setTimeout(over, LOST_AFTER_MS).unref()
  }

  async #save(zone: string, record: ControllerRecord): Promise<void> {
    await writeRecord(join(this.#directory, `${zone}.json`), record)
    this.#of(zone).record = record
  }
}

function endGrace(known: Known): void {
  clearTimeout(known.grace)
  known.grace = undefined
}

/** A controller's report, truncated and restricted to the nodes of its zone. */
export interface CheckedReport extends Omit<TierReport, 'participants'> {
  readonly participants: ReadonlyMap<string, ParticipantState>
}

const MOST_REASON = 64
const MOST_MESSAGE = 512

export function checkedReport(report: TierReport, members: ReadonlySet<string>): CheckedReport {
  const own = report.participants.filter(({ node }) => members.has(node))
  return {
    ...report,
    problemReason: report.problemReason.slice(0, MOST_REASON),
    problemMessage: report.problemMessage.slice(0, MOST_MESSAGE),
    givenUp: report.givenUp.filter((node) => members.has(node)),
    participants: new Map(own.map((state) => [state.node, state])),
  }
}
