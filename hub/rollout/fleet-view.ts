// Converts agent reports into the planner's view of a model's serving nodes.
import { RELEASE_TOO_OLD } from '#federation/releases.ts'
import { RECONNECT_BACKOFF } from '#util/backoff.ts'
import { isVersionFailure, type AgentView } from '../fleet/agent-states.ts'
import type { Model } from '../models/stored-model.ts'
import { subtractBaseline, type Baselines, type MetricCount } from './gates/baselines.ts'
import type { NodeCounts } from './gates/gates.ts'
import { SelectionOrder } from './selection-order.ts'
import type { Count } from './gates/confidence-interval.ts'
import { RECONNECT_GRACE_MS, type FleetNode } from './planner/step-nodes.ts'

/** Agents retry with backoff, so after an outage their reconnects are spread over at most this time. */
const RETURN_SPREAD_MS = 2 * RECONNECT_BACKOFF.maximumMs

export interface NodeContext {
  readonly held: ReadonlySet<string>
  /** Nodes that were sent the candidate. */
  readonly notified: ReadonlySet<string>
  readonly nowMs: number
}

export type ServedModel = Pick<Model, 'plan' | 'versions' | 'latest' | 'agents'>

export class FleetView {
  readonly #model: ServedModel
  readonly #order: SelectionOrder
  #notifiedMs = new Map<string, number | undefined>()

  constructor(model: ServedModel) {
    this.#model = model
    this.#order = new SelectionOrder(model.plan.uid)
  }

  /** The version that the node serves, or served before its agent restarted. 0 if the hub does not know it. */
  getVersion(node: string): number {
    const { record } = this.#model.agents.of(node)
    const loaded = record?.lastLoaded ?? record
    if (!loaded) return 0
    // This runs for every node. Searching from the newest version is cheaper than building a map.
    const found = this.#model.versions.findLast(({ version }) => version <= loaded.version)
    return found?.version === loaded.version && found.digest === loaded.digest ? found.version : 0
  }

  /** Signing time of the node's loaded version, as reported by its agent. */
  getSignedAtMs(node: string): number {
    return this.#model.agents.of(node).details?.floorUnixMs ?? 0
  }

  /** Returns all serving nodes in the selection order for this version. */
  nodes(version: number, { held, notified, nowMs }: NodeContext): FleetNode[] {
    const digests = this.#mapDigests()
    const followers = this.#getFollowers()
    const isReturning = this.#isFleetReturning(nowMs)
    return this.#order.of(version, this.#model.plan.servingNodes).map((name) => {
      const view = this.#model.agents.of(name)
      const { record, details, isConnected, silentSinceMs = -Infinity } = view
      const lastReportMs = record?.lastReportMs ?? 0
      const problem = getProblem(view)
      return {
        name,
        isConnected,
        isExpected: !isConnected && (nowMs - silentSinceMs < RECONNECT_GRACE_MS || (isReturning && !!record)),
        wasNotified: notified.has(name),
        notifiedMs: this.#notifiedMs.get(name),
        lastFailedVersion: view.lastFailedVersion,
        receivedVersion: view.receivedVersion,
        // An agent that is too old gets no version, so it must not become a canary or occupy a download slot.
        isHeld: held.has(name) || (details?.heldSinceUnixMs ?? 0) > 0 || problem?.reason === RELEASE_TOO_OLD,
        isReportStale: view.isReportStale === true,
        isUnseen: view.isUnseen === true,
        ...(followers.has(name) && { isFollower: true }),
        version: matchVersion(record, digests),
        lastVersion: matchVersion(record?.lastLoaded, digests),
        preparedVersion: record?.preparedVersion,
        sinceMs: record?.sinceMs ?? lastReportMs,
        lastReportMs,
        failedVersion: problem && isVersionFailure(problem.reason) ? problem.version : 0,
        problem,
      }
    })
  }

  /** Records when each node was first sent the candidate. `notified` lists all nodes that may have received it. */
  recordNotified(nodes: readonly FleetNode[], notified: readonly string[], nowMs: number): void {
    const times = new Map(nodes.map((node) => [node.name, node.wasNotified ? node.notifiedMs : nowMs]))
    this.#notifiedMs = new Map(notified.map((name) => [name, times.get(name)]))
  }

  /** Returns prediction counts. `nodes` contribute counts for both versions, other nodes only for the stable one. */
  counts(
    metric: string,
    { version, before, baselines }: { version: number; before: number; baselines: Baselines },
    nodes: readonly FleetNode[],
  ): [NodeCounts[], Count[]] {
    const measured = new Set(nodes.map(({ name }) => name))
    const followers = this.#getFollowers()
    const others = this.#model.plan.servingNodes.filter((node) => !measured.has(node) && !followers.has(node))
    const earlier = new Map(
      baselines.map(({ node, counts }) => [node, counts.find((each) => each.metric === metric)]),
    )
    return [
      [...measured].map((node) => ({
        node,
        candidate: subtractBaseline(this.#getCount(node, metric, version), earlier.get(node)),
        before: this.#getCount(node, metric, before),
      })),
      others.flatMap((node) => this.#getCount(node, metric, before) ?? []),
    ]
  }

  /** Undefined if the node's agent has reported no counts to this process. */
  getNodeCounts(node: string, version: number): MetricCount[] | undefined {
    const counts = this.#model.agents.of(node).details?.counts.filter((count) => count.version === version)
    return counts?.map(({ metric, bad, total }) => ({ metric, bad, total }))
  }

  /** Whether the fleet is just reconnecting after an outage, so that missing canaries are probably about to return. */
  #isFleetReturning(nowMs: number): boolean {
    const { plan, agents } = this.#model
    const connected = plan.servingNodes
      .map((node) => agents.of(node))
      .filter(({ isConnected }) => isConnected)
    return (
      connected.length > 0 &&
      connected.every(({ silentSinceMs = 0 }) => nowMs - silentSinceMs < RETURN_SPREAD_MS)
    )
  }

  #getCount(node: string, metric: string, version: number): Count | undefined {
    const { details } = this.#model.agents.of(node)
    return details?.counts.find((count) => count.metric === metric && count.version === version)
  }

  #getFollowers(): ReadonlySet<string> {
    return new Set(this.#model.plan.rollout?.followers?.nodes)
  }

  #mapDigests(): ReadonlyMap<number, string> {
    return new Map(this.#model.versions.map(({ version, digest }) => [version, digest]))
  }
}

function matchVersion(
  loaded: { version: number; digest: string } | undefined,
  digests: ReadonlyMap<number, string>,
): number {
  return loaded && digests.get(loaded.version) === loaded.digest ? loaded.version : 0
}

function getProblem({ record }: AgentView): FleetNode['problem'] {
  if (!record?.failureReason) return undefined
  return { version: record.failedVersion, reason: record.failureReason, message: record.failureMessage }
}
