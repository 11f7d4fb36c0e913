// Finds the problems in an object's conditions, also those with reasons of a newer operator.
import type { Condition } from '../common/kubernetes.ts'
import { type Advice, findRow } from './advice.ts'
import type { ProblemDetails } from './details.ts'
import { findReason, type ReasonKind } from './problems.ts'

export interface AdvisedProblem {
  reason: string
  advice: Advice
  message?: string | undefined
  details?: ProblemDetails | undefined
  since?: string | undefined
}

export interface ConditionProblem extends AdvisedProblem {
  type: string
}

/** These repeat another condition's reason. */
const SUMMARY_TYPES = ['Ready', 'Reconciling', 'Stalled']
const FATAL_TYPES = ['Failed', 'Stalled']
const BAD_WHEN_TRUE = [...FATAL_TYPES, 'Reconciling', 'Misconfigured', 'ShortNameAmbiguous', 'Drifted']

/** Reports each problem once, from its most specific condition. */
export function listProblems(
  conditions: readonly Condition[] | undefined = [],
  kind: ReasonKind,
  describeCommand: string,
): ConditionProblem[] {
  const problems = new Map<Advice | string, ConditionProblem>()
  const seen = new Set<string>()
  const isSummary = ({ type }: Condition): boolean => SUMMARY_TYPES.includes(type)
  for (const condition of conditions.toSorted((a, b) => Number(isSummary(a)) - Number(isSummary(b)))) {
    const { type, reason, message, details, lastTransitionTime: since } = condition
    if (isSummary(condition) && seen.has(reason)) continue
    const row = findReason(kind, reason)
    const advice = row ? row.advice : guessAdvice(condition, conditions, describeCommand)
    if (!advice) continue
    seen.add(reason)
    const specific = findRow(advice.byCondition ?? {}, type)
    const key = specific ?? reason
    if (!problems.has(key))
      problems.set(key, { type, reason, message, details, since, advice: specific ?? advice })
  }
  return [...problems.values()]
}

function guessAdvice(condition: Condition, all: readonly Condition[], command: string): Advice | undefined {
  const { type, status, reason } = condition
  if (type === 'Complete' || BAD_WHEN_TRUE.includes(type) !== (status === 'True')) return undefined
  const isFatal = all.some(
    (each) => each.reason === reason && each.status === 'True' && FATAL_TYPES.includes(each.type),
  )
  return {
    severity: isFatal ? 'Critical' : 'Warning',
    cause: 'The operator reports a problem that this release of the command does not know.',
    next: 'Follow the message. For advice, upgrade the command to the release of the operator.',
    command,
  }
}
