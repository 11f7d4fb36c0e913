// Input and output types of the planner, and list formatting for its messages.
import { formatList } from '#util/text/shorten.ts'
import type { Gate, GateResult } from '../gates/gates.ts'
import type { GateRecord, Progress } from './progress.ts'
import type { FleetNode, CountOrPercent, Step } from './step-nodes.ts'

export interface RolloutSpec {
  /** Stops further upgrades. Rollbacks still proceed. */
  readonly paused: boolean
  /** Each node switches only after a local confirmation. */
  readonly confirm: boolean
  /** A version to deploy to all nodes, bypassing steps and gates. */
  readonly pin?: number | undefined
  readonly abort?: number | undefined
  readonly reject?: readonly number[] | undefined
  readonly retry?: VersionRequest | undefined
  readonly promote?: VersionRequest | undefined
  /** Never empty. */
  readonly steps: readonly Step[]
  readonly gates: readonly Gate[]
  /** A percentage is relative to the nodes of the current step. */
  readonly maxFailedNodes: CountOrPercent
  readonly progressDeadlineMs: number
}

/** A request that is applied only once. */
export interface VersionRequest {
  readonly version: number
  /** 1-based. */
  readonly step?: number | undefined
  readonly id?: number | undefined
}

export interface PlannerInput {
  readonly spec: RolloutSpec
  /** Published versions, ascending. */
  readonly versions: readonly number[]
  /** For each version whose quantized form is withheld, the version whose form it carries instead. */
  readonly fallbacks?: ReadonlyMap<number, number>
  /** The versions that answer no requests. */
  readonly untrained?: readonly number[]
  /** Absent before the first version. */
  readonly progress: Progress | undefined
  /** Serving nodes, in selection order. */
  readonly nodes: readonly FleetNode[]
  readonly nowMs: number
  /** When this process began to plan the rollout. */
  readonly startedMs?: number
  /** No rollout window is open now, but one will open later. */
  readonly isWindowAhead?: boolean
  /** Evaluates a gate on the connected nodes of a step. */
  readonly evaluateGate: (gate: Gate, version: number, nodes: readonly FleetNode[]) => GateResult
}

export type Reason =
  | 'AllAgentsUpdated'
  | 'AgentsFailing'
  | 'Pinned'
  | 'RollingOut'
  | 'NoMatchingNodes'
  | 'CanariesLost'
  | 'Soaking'
  | 'Measuring'
  | 'AwaitingPin'
  | 'Paused'
  | 'ProgressDeadlineExceeded'
  | 'RollingBack'
  | 'RolledBack'
  | 'VersionNotFound'

export interface Plan {
  /** Persisted before any node is notified. */
  readonly progress: Progress
  /** The nodes selected for the candidate. All others should have the stable version, unless they are ahead. */
  readonly chosen: ReadonlySet<string>
  /** Nodes that no longer count as having been sent the candidate, for example because it never reached them. */
  readonly forgotten?: ReadonlySet<string>
  readonly reason: Reason
  readonly message: string
  /** Gate results of the current candidate, or else of the previous candidate. */
  readonly gates: readonly GateRecord[]
  /** Explanations of spec fields that have no effect. */
  readonly warnings?: readonly string[]
  /** When to plan again even without new reports. */
  readonly wakeAtMs?: number | undefined
}

/** Whether a prepared node of this step waits for a confirmation or a shadow trial before it switches. */
export function waitsOnNode({ confirm, steps }: RolloutSpec, step: number): boolean {
  return confirm || (steps[step]?.shadowPercent ?? 0) > 0
}

const MAX_LISTED = 5

/** Formats a list and truncates it, so that messages stay short in large fleets. */
export const formatSome = (items: readonly (string | number)[]): string => formatList(items, MAX_LISTED)

export const formatNodes = (nodes: readonly FleetNode[]): string =>
  formatSome(nodes.map(({ name }) => name).sort())
