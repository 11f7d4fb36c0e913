// The output of the diagnosis. All strings are plain text, and may quote the cluster: escape them for display.

import { SEVERITIES, type Severity } from '#crds/problems/advice.ts'
import type { NodeGroup } from '#crds/problems/nodes/groups.ts'

export { type NodeGroup, SEVERITIES, type Severity }

export type ObjectKind = 'FederatedRound' | 'EdgeModel' | 'DeviceProfile'

/** What a finding is about. The namespace of Hub and Operator is the installation's, or empty if unknown. */
export interface Subject {
  kind: ObjectKind | 'PrivacyBudget' | 'Hub' | 'Operator'
  namespace: string
  name: string
}

/** An object that has a problem only because of a finding's cause. */
export interface Effect {
  object: Subject
  /** The reason that this object's own status gives. */
  reason: string
  /** The message that goes with `reason`. */
  detail?: string | undefined
  /** What remains to be done for this object once the cause is removed. */
  next?: string | undefined
}

/** One root cause. It is reported once, however many objects it affects. */
export interface Finding {
  /** Unique in a diagnosis, and the same for as long as the problem lasts. */
  id: string
  /** Where the cause is, and so where to act. */
  object: Subject
  severity: Severity
  /** CamelCase: a condition's reason, or one that the diagnosis derives, such as OperatorDown. */
  reason: string
  /** One or two sentences. */
  cause: string
  /** The evidence, usually the condition's message. */
  detail?: string | undefined
  /** The next step, as a sentence. */
  next: string
  /** A shell command for the next step. */
  command?: string | undefined
  /** RFC 3339. */
  since?: string | undefined
  /** The most telling group first. */
  nodes: NodeGroup[]
  /** Other objects that suffer from this cause. */
  affected: Effect[]
}

export const toSubjectKey = ({ kind, namespace, name }: Subject): string => `${kind}/${namespace}/${name}`

/** Negative if `a` is more urgent. */
export const compareSeverity = (a: Severity, b: Severity): number =>
  SEVERITIES.indexOf(a) - SEVERITIES.indexOf(b)
