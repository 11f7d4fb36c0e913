// Derives Kubernetes events from status changes. Pure; operator/kube records the events.
import type { Condition } from '#crds/kubernetes.ts'

export interface EventFact {
  type: 'Normal' | 'Warning'
  reason: string
  note: string
}

export interface ConditionEventRules {
  /** Condition types that emit a Warning event when they become False. */
  warnWhenFalse?: string[]
  /** Condition types that emit a Normal event when they become True. */
  sayWhenTrue?: string[]
  /** Condition types that emit a Warning event when they become True. */
  warnWhenTrue?: string[]
  /** Reasons, by condition type, that emit a Warning event when they appear. */
  warnReasons?: Record<string, string[]>
  /** Reasons, by condition type, that emit a Normal event when they appear. */
  sayReasons?: Record<string, string[]>
}

interface NodeTrouble {
  node: string
  reason: string
  message: string
}

/** Maximum number of node events per status change. */
const MOST_NODES = 10

/** Returns a Warning for each node with a new reason. @param ignoredReasons transient reasons that emit no event */
export function nodeEvents(
  before: readonly NodeTrouble[] | undefined,
  after: readonly NodeTrouble[] | undefined,
  noNews: readonly string[],
): EventFact[] {
  const known = new Set(before?.map(({ node, reason }) => `${node}/${reason}`))
  return (after ?? [])
    .filter(({ node, reason }) => !noNews.includes(reason) && !known.has(`${node}/${reason}`))
    .slice(0, MOST_NODES)
    .map(({ node, reason, message }) => ({ type: 'Warning', reason, note: `${node}: ${message}` }))
}

/** Returns an event for each condition whose status or reason changed and that matches a rule. */
export function conditionEvents(
  before: Condition[] | undefined,
  after: Condition[] | undefined,
  rules: ConditionEventRules,
): EventFact[] {
  return (after ?? []).flatMap((condition) => {
    const previous = before?.find((entry) => entry.type === condition.type)
    if (previous?.status === condition.status && previous.reason === condition.reason) return []
    const type = eventType(condition, rules)
    return type ? [{ type, reason: condition.reason, note: condition.message }] : []
  })
}

function eventType(condition: Condition, rules: ConditionEventRules): EventFact['type'] | undefined {
  const { type, status, reason } = condition
  if (status === 'True' && rules.warnWhenTrue?.includes(type)) return 'Warning'
  if (status === 'True' && rules.sayWhenTrue?.includes(type)) return 'Normal'
  if (status === 'False' && rules.warnWhenFalse?.includes(type)) return 'Warning'
  if (rules.warnReasons?.[type]?.includes(reason)) return 'Warning'
  return rules.sayReasons?.[type]?.includes(reason) ? 'Normal' : undefined
}
