// The serving nodes of a model as the planner sees them.
import { isVersionFailure, type AgentView } from '../agent-states.ts'
import type { Model } from '../model.ts'
import { subtractBaseline, type Baselines, type MetricCount } from './baselines.ts'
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
  readonly nowMs: number
}

export type ServedModel = Pick<Model, 'plan' | 'versions' | 'latest' | 'agents'>

export class FleetView {
  readonly #model: ServedModel
  readonly #order: DrawingOrder

  constructor(model: ServedModel) {
    this.#model = model
    this.#order = new DrawingOrder(model.plan.uid)
  }

  /** The version that answers on a node, or did before its agent restarted; 0: none, or one that is not the model's. */
  versionOn(node: string): number {
    const { record } = this.#model.agents.of(node)
    const loaded = record?.lastLoaded ?? record
    if (!loaded) return 0
    // Called for every node: a map of all versions would cost more than this search from the newest.
    const found = this.#model.versions.findLast(({ version }) => version <= loaded.version)
    return found?.version === loaded.version && found.digest === loaded.digest ? found.version : 0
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
  nodes(version: number, { held, told, nowMs }: Knowledge): FleetNode[] {
    const digests = this.#digests()
    return this.#order.of(version, this.#model.plan.servingNodes).map((name) => {
      const view = this.#model.agents.of(name)
      const { record, details, isConnected, silentSinceMs = -Infinity } = view
      const lastReportMs = record?.lastReportMs ?? 0
      const problem = problemOf(view)
      return {
        name,
        isConnected,
        isExpected: !isConnected && nowMs - silentSinceMs < RETURN_MS,
        wasTold: told.has(name),
        isHeld: held.has(name) || (details?.heldSinceUnixMs ?? 0) > 0,
        isReportStale: view.isReportStale === true,
        isUnseen: view.isUnseen === true,
        version: versionOf(record, digests),
        lastVersion: versionOf(record?.lastLoaded, digests),
        sinceMs: record?.sinceMs ?? lastReportMs,
        lastReportMs,
        failedVersion: problem && isVersionFailure(problem.reason) ? problem.version : 0,
        problem,
      }
    })
  }

  /** What these nodes counted of a version and of the one before, and what all others counted of that one. */
  counts(
    metric: string,
    { version, before, baselines }: { version: number; before: number; baselines: Baselines },
    nodes: readonly FleetNode[],
  ): [NodeCounts[], Count[]] {
    const judged = new Set(nodes.map(({ name }) => name))
    const others = this.#model.plan.servingNodes.filter((node) => !judged.has(node))
    const earlier = new Map(
      baselines.map(({ node, counts }) => [node, counts.find((each) => each.metric === metric)]),
    )
    return [
      [...judged].map((node) => ({
        node,
        candidate: subtractBaseline(this.#countOf(node, metric, version), earlier.get(node)),
        before: this.#countOf(node, metric, before),
      })),
      others.flatMap((node) => this.#countOf(node, metric, before) ?? []),
    ]
  }

  /** Undefined if the node's agent has reported no counts to this process. */
  countsOn(node: string, version: number): MetricCount[] | undefined {
    const counts = this.#model.agents.of(node).details?.counts.filter((count) => count.version === version)
    return counts?.map(({ metric, bad, total }) => ({ metric, bad, total }))
  }

  #countOf(node: string, metric: string, version: number): Count | undefined {
    const { details } = this.#model.agents.of(node)
    return details?.counts.find((count) => count.metric === metric && count.version === version)
  }

  #digests(): ReadonlyMap<number, string> {
    return new Map(this.#model.versions.map(({ version, digest }) => [version, digest]))
  }
}

function versionOf(
  loaded: { version: number; digest: string } | undefined,
  digests: ReadonlyMap<number, string>,
): number {
  return loaded && digests.get(loaded.version) === loaded.digest ? loaded.version : 0
}

function problemOf({ record }: AgentView): FleetNode['problem'] {
  if (!record?.failureReason) return undefined
  return { version: record.failedVersion, reason: record.failureReason, message: record.failureMessage }
}
