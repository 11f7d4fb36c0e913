// Combines the operator's roster with the hub's connections. An open stream outranks Kubernetes, which may mark a node
// on a poor link as not Ready for hours.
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
  if (startedMs !== undefined && lastSeenMs < startedMs)
    return { state: 'Pending', reason: 'Starting', message: `${program} has not connected to the hub yet` }
  if (Math.abs(nowMs - lastSeenMs) < RECONNECT_MS)
    return { state: 'Pending', reason: 'Reconnecting', message: `${program} has just disconnected` }
  return { state: 'Unreachable', reason: 'NotConnected', message: `${program} is not connected to the hub` }
}
