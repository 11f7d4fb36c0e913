// Derives Kubernetes events from status changes. Pure; operator/kube records the events.
import type { Condition } from '#crds/common/kubernetes.ts'
import { findReason, type ReasonKind } from '#crds/problems/problems.ts'

export interface StatusEvent {
  type: 'Normal' | 'Warning'
  reason: string
  note: string
}

interface NodeIssue {
  node: string
  reason: string
  message: string
}

const MAX_NODE_EVENTS = 10

/** Returns a Warning for each node with a new reason, unless that reason is ignored. */
export function nodeEvents(
  before: readonly NodeIssue[] | undefined,
  after: readonly NodeIssue[] | undefined,
  ignoredReasons: readonly string[],
): StatusEvent[] {
  const known = new Set(before?.map(({ node, reason }) => `${node}/${reason}`))
  return (after ?? [])
    .filter(({ node, reason }) => !ignoredReasons.includes(reason) && !known.has(`${node}/${reason}`))
    .slice(0, MAX_NODE_EVENTS)
    .map(({ node, reason, message }) => ({ type: 'Warning', reason, note: `${node}: ${message}` }))
}

/** Returns an event for each condition that has a new status or reason, if the reason's row asks for one. */
export function conditionEvents(
  kind: ReasonKind,
  before: Condition[] | undefined,
  after: Condition[] | undefined,
): StatusEvent[] {
  return (after ?? []).flatMap(({ type, status, reason, message }) => {
    const previous = before?.find((entry) => entry.type === type)
    if (previous?.status === status && previous.reason === reason) return []
    const event = findReason(kind, reason)?.conditions[type] ?? 'None'
    return event === 'None' ? [] : [{ type: event, reason, note: message }]
  })
}
