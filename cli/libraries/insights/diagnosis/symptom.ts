// A symptom is one problem of one object, together with its root cause.
import { fillCommand, fillText, type Values } from '#crds/problems/advice.ts'
import type { AdvisedProblem } from '#crds/problems/conditions.ts'
import { type Effect, type Finding, type NodeGroup, type Subject, toSubjectKey } from '../finding.ts'

export interface Symptom {
  /** The object and what its own status says. */
  effect: Effect
  /** Symptoms whose roots have the same ID become one finding, of the highest severity among them. */
  root: Finding
}

/** The object under diagnosis. */
export interface Scope {
  object: Subject
  values: Values
}

export interface Problem extends AdvisedProblem {
  nodes?: NodeGroup[] | undefined
}

export function toFinding({ object, values }: Scope, problem: Problem): Finding {
  const { reason, advice, message, since, nodes = [] } = problem
  const all = { ...values, node: nodes[0]?.nodes[0] }
  return {
    id: `${toSubjectKey(object)}/${reason}`,
    object,
    severity: advice.severity,
    reason,
    cause: fillText(advice.cause, all),
    detail: message,
    next: fillText(advice.next, all),
    command: advice.command && fillCommand(advice.command, all),
    since,
    nodes,
    affected: [],
  }
}

/** Without `root`, the problem is its own cause. */
export function toSymptom(scope: Scope, problem: Problem, root = toFinding(scope, problem)): Symptom {
  return { effect: { object: scope.object, reason: problem.reason, detail: problem.message }, root }
}
