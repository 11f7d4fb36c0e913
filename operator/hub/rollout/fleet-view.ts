// The serving nodes of a model as the planner sees them.
import type { AgentView } from '../agent-states.ts'
import type { Model } from '../model.ts'
import type { NodeCounts } from './gates.ts'
import { DrawingOrder } from './order.ts'
import type { Count } from './share.ts'
import type { FleetNode } from './step-nodes.ts'

/** So long may all agents take to come back to a hub that started anew. */
const RETURN_MS = 180_000

export interface Knowledge {
  /** Nodes that somebody holds from the cluster. */
  readonly held: ReadonlySet<string>
  /** Nodes that were told of the version on its way. */
  readonly told: ReadonlySet<string>
  readonly stable: number
  readonly nowMs: number
}

export class FleetView {
  readonly #model: Model
  readonly #order: DrawingOrder

  constructor(model: Model) {
    this.#model = model
    this.#order = new DrawingOrder(model.plan.uid)
  }

  /** The version that answers on a node; 0: none, or one that is not the model's. */
  versionOn(node: string): number {
    return this.#versionOf(this.#model.agents.of(node), this.#digests())
  }

  /** The version that its agent has fetched, and that waits; 0: none. */
  preparedOn(node: string): number {
    return this.#model.agents.of(node).details?.preparedVersion ?? 0
  }

  /** When the version was signed that its agent has loaded, as it says. */
  floorOn(node: string): number {
    return this.#model.agents.of(node).details?.floorUnixMs ?? 0
  }

  /** Whether its agent waits for windows and words by itself. */
  canWait(node: string): boolean {
    return this.#model.agents.of(node).details !== undefined
  }

  /** All serving nodes, in the order in which this version draws them. */
  nodes(version: number, { held, told, stable, nowMs }: Knowledge): FleetNode[] {
    const digests = this.#digests()
    return this.#order.of(version, this.#model.plan.servingNodes).map((name) => {
      const view = this.#model.agents.of(name)
      const { record, details, isConnected, silentSinceMs = -Infinity } = view
      return {
        name,
        isConnected,
        isExpected: !isConnected && nowMs - silentSinceMs < RETURN_MS,
        wasTold: told.has(name),
        isHeld: held.has(name) || (details?.heldSinceUnixMs ?? 0) > 0,
        version: this.#versionOf(view, digests),
        sinceMs: record?.sinceMs ?? record?.lastReportMs ?? 0,
        failedVersion: failedVersionOf(view, stable),
      }
    })
  }

  /** What these nodes counted of a version and of the one before, and what all others counted of that one. */
  counts(
    metric: string,
    { version, before }: { version: number; before: number },
    nodes: readonly FleetNode[],
  ): [NodeCounts[], Count[]] {
    const judged = new Set(nodes.map(({ name }) => name))
    const others = this.#model.plan.servingNodes.filter((node) => !judged.has(node))
    return [
      [...judged].map((node) => ({
        node,
        candidate: this.#countOf(node, metric, version),
        before: this.#countOf(node, metric, before),
      })),
      others.flatMap((node) => this.#countOf(node, metric, before) ?? []),
    ]
  }

  #countOf(node: string, metric: string, version: number): Count | undefined {
    const { details } = this.#model.agents.of(node)
    return details?.counts.find((count) => count.metric === metric && count.version === version)
  }

  #digests(): ReadonlyMap<number, string> {
    return new Map(this.#model.versions.map(({ version, digest }) => [version, digest]))
  }

  #versionOf({ record }: AgentView, digests: ReadonlyMap<number, string>): number {
    return record && digests.get(record.version) === record.digest ? record.version : 0
  }
}

/** A link that breaks says nothing of a new version: its agent tries again, and the step waits. */
function failedVersionOf({ record }: AgentView, stable: number): number {
  if (!record?.failureReason) return 0
  return record.failureReason === 'DownloadFailed' && record.failedVersion > stable ? 0 : record.failedVersion
}
