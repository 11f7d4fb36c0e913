// Tracks each node's pod, the edge controllers, and where each node should connect. Only the controllers' records are
// persisted.
import type { KeptUpdate, Parent, ParticipantState } from '#federation/wire/generated/tributary.ts'
import { zonesOf } from '../plan/zone-map.ts'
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
  readonly lastSeenMs: number
  readonly progress: Progress | undefined
  /** The round that the pod is training from, as last reported or assigned; 0 for none. */
  readonly trainsFrom: number
  /** When this process last assigned training to the pod. */
  readonly toldToTrainMs: number
  /** Updates that the pod retains in case its edge controller is lost. */
  readonly kept: readonly KeptUpdate[]
}

const UNKNOWN: NodeRecord = {
  stream: undefined,
  lastSeenMs: 0,
  progress: undefined,
  trainsFrom: 0,
  toldToTrainMs: Number.NEGATIVE_INFINITY,
  kept: [],
}

/** Where a node's pod should connect. */
export type Belonging =
  | { readonly to: 'here' }
  | { readonly to: 'controller'; readonly parent: Parent }
  /** The lost edge controller will be replaced, so the node waits for its successor. */
  | { readonly to: 'nobody' }

export class Presence {
  readonly controllers: EdgeControllers
  readonly #zones: () => { readonly tiers: readonly PlannedZone[] }
  readonly #nodes = new Map<string, NodeRecord>()

  /** @param plan returns the campaign's current plan */
  constructor(controllers: EdgeControllers, plan: () => { readonly tiers: readonly PlannedZone[] }) {
    this.controllers = controllers
    this.#zones = plan
  }

  of(node: string): NodeRecord {
    return this.#nodes.get(node) ?? UNKNOWN
  }

  note(node: string, changes: Partial<NodeRecord>): void {
    this.#nodes.set(node, { ...this.of(node), ...changes })
  }

  /** Number of pods connected to this process. */
  get streams(): number {
    return [...this.#nodes.values()].filter(({ stream }) => stream !== undefined).length
  }

  zoneOf(node: string): PlannedZone | undefined {
    return zonesOf(this.#zones()).zoneOf(node)
  }

  /** A node that cannot reach its edge controller falls back to the hub. */
  whereabouts(node: string): Belonging {
    const zone = this.zoneOf(node)
    if (!zone || this.controllers.isOutOfReachOf(node, zone)) return { to: 'here' }
    const parent = this.controllers.introductionOf(zone)
    if (parent) return { to: 'controller', parent }
    return { to: zone.replacedWhenLost ? 'nobody' : 'here' }
  }

  /** The node's state as last reported by its edge controller, if any. */
  saidByController(node: string): ParticipantState | undefined {
    const zone = this.zoneOf(node)
    return zone && this.controllers.reportOf(zone.name)?.participants.get(node)
  }

  /** Whether the current edge controller of the node's zone is available. */
  hasController(node: string): boolean {
    const zone = this.zoneOf(node)
    return zone !== undefined && this.controllers.introductionOf(zone) !== undefined
  }

  /** The round that the node's edge controller reports it is collecting. */
  collectedFor(node: string): number | undefined {
    const zone = this.zoneOf(node)
    return zone && this.controllers.reportOf(zone.name)?.round
  }

  /** Whether the node is connected, directly or through its edge controller. */
  isConnected(node: string): boolean {
    if (this.of(node).stream !== undefined) return true
    const zone = this.zoneOf(node)
    if (!zone || !this.controllers.isConnected(zone.name)) return false
    return this.saidByController(node)?.connected ?? false
  }

  /** The round that the node is training from, as reported by its pod or edge controller. */
  trainsFrom(node: string): number {
    const { stream, trainsFrom } = this.of(node)
    return stream === undefined ? (this.saidByController(node)?.trainsFrom ?? trainsFrom) : trainsFrom
  }

  progressOf(node: string): Progress | undefined {
    const { stream, progress } = this.of(node)
    return stream === undefined ? (this.saidByController(node) ?? progress) : progress
  }

  /**
   * Nodes that their edge controllers have abandoned in this attempt.
   * @param startedMs when this process began to run the campaign
   */
  givenUp({ round, attempt, openedMs }: AttemptRecord, startedMs: number): string[] {
    // After a restart the hub does not know which nodes it assigned directly, so any node may still be training.
    if (startedMs > openedMs) return []
    const reports = this.#zones().tiers.map(({ name }) => this.controllers.reportOf(name))
    const ofAttempt = reports.filter((report) => report?.round === round && report.attempt === attempt)
    // A node that fell back to the hub continues that training even after it is redirected to its controller.
    const isTrainingHere = (node: string): boolean =>
      this.whereabouts(node).to === 'here' || this.of(node).toldToTrainMs >= openedMs
    return ofAttempt.flatMap((report) => report?.givenUp ?? []).filter((node) => !isTrainingHere(node))
  }
}
