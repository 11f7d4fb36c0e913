// Collects a roster's nodes into groups of equal facts, within the size of one message to the hub. Pure.
import { classifyReadiness, hasJustStarted } from '#crds/problems/nodes/classify.ts'
import { MAX_NODE_MESSAGE, toApiCause } from '#crds/problems/nodes/describe.ts'
import { NO_ZONE } from '#federation/wire/node-pages.ts'
import type { NodeCause, NodeFacts, NodeRoster } from '#federation/wire/node-roster.ts'
import { truncate } from '#util/text/shorten.ts'
import type { NodeView } from '../../runtime/types.ts'

/** Messages often name a pod, so thousands of failing nodes would each need their own. */
const MAX_MESSAGES = 1000

export interface RosterNode {
  readonly node: NodeView
  /** What the node's pod shows. A node that is not Ready has that as its cause instead: its pod's status is stale. */
  readonly cause: NodeCause | undefined
  readonly exclusion?: NodeFacts['exclusion']
  /** When the node's program was asked to start. */
  readonly startedMs: number
}

export function groupNodes(nodes: readonly RosterNode[], zoneLabel: string, nowMs: number): NodeRoster {
  const groups = new Map<string, NodeRoster['groups'][number]>()
  const messages = new Set<string>()
  let omitted = 0
  const limitMessage = (cause: NodeCause | undefined): NodeCause | undefined => {
    if (cause?.message === undefined) return cause
    if (messages.size < MAX_MESSAGES) messages.add(cause.message)
    if (messages.has(cause.message)) return { ...cause, message: truncate(cause.message, MAX_NODE_MESSAGE) }
    omitted += 1
    return { state: cause.state, reason: cause.reason }
  }
  for (const { node, exclusion, ...facts } of nodes) {
    const zone = getZone(node, zoneLabel)
    const offline = classifyReadiness(node)
    const cause = limitMessage(offline ? toApiCause('Unreachable', offline) : facts.cause)
    const startedMs = !cause && hasJustStarted(facts.startedMs, nowMs) ? facts.startedMs : undefined
    const key = (cause ?? startedMs ?? exclusion) ? JSON.stringify([zone, cause, startedMs, exclusion]) : zone
    const group = groups.getOrInsertComputed(key, () => ({
      zone,
      cause,
      startedMs,
      ...(exclusion && { exclusion }),
      nodes: [],
    }))
    group.nodes.push(node.name)
  }
  const notes = omitted > 0 ? [`${omitted} nodes have a reason without a message: see their pods`] : []
  return { groups: [...groups.values()], notes }
}

function getZone({ labels }: NodeView, label: string): string {
  return Object.hasOwn(labels, label) && labels[label] ? labels[label] : NO_ZONE
}
