// Derives Kubernetes events from status changes. Pure; operator/kube records the events.
import type { Condition } from '#crds/common/kubernetes.ts'

export interface StatusEvent {
  type: 'Normal' | 'Warning'
  reason: string
  note: string
}

export interface ConditionEventRules {
  warnWhenFalse?: string[]
  normalWhenTrue?: string[]
  warnWhenTrue?: string[]
  /** Reasons, by condition type, that emit a Warning event when they appear. */
  warnReasons?: Record<string, string[]>
  /** Reasons, by condition type, that emit a Normal event when they appear. */
  normalReasons?: Record<string, string[]>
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

/** Returns an event for each condition that matches a rule and has a new status or reason. */
export function conditionEvents(
  before: Condition[] | undefined,
  after: Condition[] | undefined,
  rules: ConditionEventRules,
): StatusEvent[] {
  return (after ?? []).flatMap((condition) => {
    const previous = before?.find((entry) => entry.type === condition.type)
    if (previous?.status === condition.status && previous.reason === condition.reason) return []
    const type = eventType(condition, rules)
    return type ? [{ type, reason: condition.reason, note: condition.message }] : []
  })
}

function eventType(condition: Condition, rules: ConditionEventRules): StatusEvent['type'] | undefined {
  const { type, status, reason } = condition
  if (status === 'True' && rules.warnWhenTrue?.includes(type)) return 'Warning'
  if (status === 'True' && rules.normalWhenTrue?.includes(type)) return 'Normal'
  if (status === 'False' && rules.warnWhenFalse?.includes(type)) return 'Warning'
  if (rules.warnReasons?.[type]?.includes(reason)) return 'Warning'
  return rules.normalReasons?.[type]?.includes(reason) ? 'Normal' : undefined
}
