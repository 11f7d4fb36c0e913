// The input and the result of the planner.
import type { Gate, Judgement } from './gates.ts'
import type { GateRecord, Progress } from './progress.ts'
import type { FleetNode, Portion, Step } from './step-nodes.ts'

export interface Wanted {
  /** Nothing further switches; going back does. */
  readonly paused: boolean
  /** Everywhere, without steps and gates. */
  readonly pin?: number | undefined
  readonly abort?: number | undefined
  readonly reject?: readonly number[] | undefined
  readonly retry?: VersionRequest | undefined
  readonly promote?: VersionRequest | undefined
  /** At least one. */
  readonly steps: readonly Step[]
  readonly gates: readonly Gate[]
  /** Of the nodes that should have the version. */
  readonly maxFailedNodes: Portion
  readonly progressDeadlineMs: number
}

/** A request that is carried out once. */
export interface VersionRequest {
  readonly version: number
  /** From 1. */
  readonly step?: number | undefined
  readonly id?: number | undefined
}

export interface Sight {
  readonly wanted: Wanted
  /** Published versions, ascending. */
  readonly versions: readonly number[]
  /** Absent before the first version. */
  readonly progress: Progress | undefined
  /** Serving nodes, in the order in which they are drawn. */
  readonly nodes: readonly FleetNode[]
  readonly nowMs: number
  /** Of the connected nodes of a step. */
  readonly judge: (gate: Gate, version: number, nodes: readonly FleetNode[]) => Judgement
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
  /** The nodes that should have the candidate. All others should have the stable version, unless they are ahead. */
  readonly chosen: ReadonlySet<string>
  readonly reason: Reason
  /** Why, for people. */
  readonly message: string
  /** The verdicts on the candidate, or on the one before. */
  readonly gates: readonly GateRecord[]
  /** Fields of the spec that have no effect, and why. */
  readonly warnings?: readonly string[]
  /** When to plan again even if nothing is reported. */
  readonly wakeAtMs?: number | undefined
}

const MAXIMUM_LISTED = 5

/** For messages, which must stay short in any fleet. */
export function listSome(items: readonly (string | number)[]): string {
  const more = items.length - MAXIMUM_LISTED
  return items.slice(0, MAXIMUM_LISTED).join(', ') + (more > 0 ? ` and ${more} more` : '')
}

export const listNodes = (nodes: readonly FleetNode[]): string =>
  listSome(nodes.map(({ name }) => name).sort())
