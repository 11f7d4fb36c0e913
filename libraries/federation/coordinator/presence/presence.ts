// Tracks each node's pod, the edge controllers, and where each node should connect.
import type { KeptUpdate, Parent, ParticipantState } from '#federation/wire/generated/tributary.ts'
import { getZoneMap } from '../plan/zone-map.ts'
import type { PlannedZone } from '../plan/zones.ts'
import type { AttemptRecord } from '../store/records.ts'
import { EdgeControllers } from './edge-controllers.ts'

export interface Progress {
  readonly round: number
  readonly steps: number
  readonly totalSteps: number
}

/** In-memory state of a node's pod. */
export interface NodeRecord {
  /** Opaque identity of the pod's stream. Undefined while the pod is not connected to this process. */
  readonly stream: unknown
  /** When the pod last sent a message, or when we noticed that its stream had ended. */
  readonly lastSeenMs: number
  /** When the pod last proved to be alive, by a message or a transfer. A stream that times out does not advance it. */
  readonly contactMs: number
  /** Since when the pod should be connected: the time at which it joined the plan, began to run or changed zones. */
  readonly expectedMs: number
  readonly progress: Progress | undefined
  /** The round that the pod is training from, as last reported or assigned; 0 for none. */
  readonly trainsFrom: number
  /** When this process last assigned training to the pod. */
  readonly assignedMs: number
  /** Updates that the pod still stores in case its edge controller is lost. */
  readonly kept: readonly KeptUpdate[]
  /** Whether the connected pod was started as a participant, and not as an evaluator. */
  readonly isParticipant?: boolean | undefined
  /** From the pod's last hello. */
  readonly retrains?: boolean | undefined
  readonly release?: string
}

const UNKNOWN: NodeRecord = {
  stream: undefined,
  lastSeenMs: 0,
  contactMs: 0,
  expectedMs: 0,
  progress: undefined,
  trainsFrom: 0,
  assignedMs: Number.NEGATIVE_INFINITY,
  kept: [],
}

export type NodeRoute =
  | { readonly to: 'here' }
  | { readonly to: 'controller'; readonly parent: Parent }
  /** The lost edge controller will be replaced, so the node waits for its successor. */
  | { readonly to: 'nowhere' }

export class Presence {
  readonly controllers: EdgeControllers
  /** The connected pods whose release is not this one, or whose privacy settings are not the campaign's. By node. */
  readonly unusualPods = new Map<string, { readonly release: string; readonly lacksProtection: boolean }>()
  readonly #getPlan: () => { readonly tiers: readonly PlannedZone[] }
  readonly #nodes = new Map<string, NodeRecord>()

  constructor(controllers: EdgeControllers, plan: () => { readonly tiers: readonly PlannedZone[] }) {
    this.controllers = controllers
    this.#getPlan = plan
  }

  get(node: string): NodeRecord {
    return this.#nodes.get(node) ?? UNKNOWN
  }

  update(node: string, changes: Partial<NodeRecord>): void {
    this.#nodes.set(node, { ...this.get(node), ...changes })
  }

  recordContact(node: string, contactMs: number): void {
    if (contactMs > this.get(node).contactMs) this.update(node, { contactMs })
  }

  /** Number of pods connected to this process. */
  get streams(): number {
    return [...this.#nodes.values()].filter(({ stream }) => stream !== undefined).length
  }

  getZone(node: string): PlannedZone | undefined {
    return getZoneMap(this.#getPlan()).getZoneByNode(node)
  }

  /** A node that cannot reach its edge controller falls back to the hub. */
  getRoute(node: string): NodeRoute {
    const zone = this.getZone(node)
    if (!zone || this.controllers.hasFallenBack(node, zone)) return { to: 'here' }
    const parent = this.controllers.getEndpoint(zone)
    if (parent) return { to: 'controller', parent }
    return { to: zone.replacedWhenLost && !this.controllers.isOutdated(zone.name) ? 'nowhere' : 'here' }
  }

  /** The node's state as last reported by its edge controller, if any. */
  getReportedState(node: string): ParticipantState | undefined {
    const zone = this.getZone(node)
    return zone && this.controllers.getReport(zone.name)?.participants.get(node)
  }

  /** Whether the current edge controller of the node's zone is available. */
  hasController(node: string): boolean {
    const zone = this.getZone(node)
    return zone !== undefined && this.controllers.getEndpoint(zone) !== undefined
  }

  /** The round that the node's edge controller is collecting, according to its last report. */
  getControllerRound(node: string): number | undefined {
    const zone = this.getZone(node)
    return zone && this.controllers.getReport(zone.name)?.round
  }

  /** Whether the node is connected, directly or through its edge controller. */
  isConnected(node: string): boolean {
    if (this.get(node).stream !== undefined) return true
    const zone = this.getZone(node)
    if (!zone || !this.controllers.isConnected(zone.name)) return false
    return this.getReportedState(node)?.connected ?? false
  }

  /** The round that the node is training from, as reported by its pod or edge controller. */
  trainsFrom(node: string): number {
    const { stream, trainsFrom } = this.get(node)
    return stream === undefined ? (this.getReportedState(node)?.trainsFrom ?? trainsFrom) : trainsFrom
  }

  /** Whether the node's pod has confirmed the split of a retraining. */
  retrains(node: string): boolean {
    const { stream, retrains } = this.get(node)
    return (stream === undefined ? this.getReportedState(node)?.retrains : retrains) === true
  }

  getProgress(node: string): Progress | undefined {
    const { stream, progress } = this.get(node)
    return stream === undefined ? (this.getReportedState(node) ?? progress) : progress
  }

  /** Lists the nodes that their controllers abandoned in this attempt. `startedMs` is the campaign's load time. */
  listAbandoned({ round, attempt, openedMs }: AttemptRecord, startedMs: number): string[] {
    // After a restart the hub does not know which nodes it assigned directly, so any node may still be training.
    if (startedMs > openedMs) return []
    const reports = this.#getPlan().tiers.map(({ name }) => this.controllers.getReport(name))
    const attemptReports = reports.filter((report) => report?.round === round && report.attempt === attempt)
    // A node that began training with the hub finishes that training, even if it has returned to its controller.
    const isTrainingHere = (node: string): boolean =>
      this.getRoute(node).to === 'here' || this.get(node).assignedMs >= openedMs
    return attemptReports.flatMap((report) => report?.givenUp ?? []).filter((node) => !isTrainingHere(node))
  }
}
