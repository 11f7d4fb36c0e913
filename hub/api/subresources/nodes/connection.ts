// Combines the operator's roster with the hub's connections. An open stream outranks Kubernetes, which may mark a node
// on a poor link as not Ready for hours.
import { classifySilence } from '#crds/problems/nodes/classify.ts'
import { toApiCause } from '#crds/problems/nodes/describe.ts'
import type { NodeCause, NodeFacts, NodeRoster } from '#federation/wire/node-roster.ts'

/** A training pod is without a stream for a moment whenever it moves between the hub and its edge controller. */
const RECONNECT_MS = 3_000

export interface NodesRequest {
  readonly uid: string
  readonly namespace: string
  readonly roster: NodeRoster
  readonly nowMs: number
}

/** The result of one scan of an object's nodes. */
export interface Listing<Page> {
  readonly nodes: number
  getPage(parameters: Readonly<Record<string, string>>): Page
}

export interface Connection {
  readonly isConnected: boolean
  /** 0 if the hub has not heard from the node. */
  readonly lastSeenMs: number
}

export function indexRoster({ groups }: NodeRoster): Map<string, NodeFacts> {
  const facts = new Map<string, NodeFacts>()
  for (const group of groups) for (const node of group.nodes) facts.set(node, group)
  return facts
}

/**
 * Returns undefined if the program is connected and its pod is healthy.
 * @param program such as "the agent"
 */
export function diagnoseConnection(
  program: string,
  { cause, startedMs }: NodeFacts,
  { isConnected, lastSeenMs }: Connection,
  nowMs: number,
): NodeCause | undefined {
  if (isConnected) return cause?.state === 'Failed' ? cause : undefined
  if (cause) return cause
  const isStarting = startedMs !== undefined && lastSeenMs < startedMs
  const silentMs = Math.abs(nowMs - lastSeenMs)
  const problem = classifySilence(program, { isStarting, silentMs, graceMs: RECONNECT_MS })
  return toApiCause(problem.reason === 'NotConnected' ? 'Unreachable' : 'Pending', problem)
}
