// What the diagnosis of one object knows about the others.
import type { Values } from '#crds/problems/advice.ts'
import {
  compareSeverity,
  type Finding,
  type ObjectKind,
  type Severity,
  type Subject,
  toSubjectKey,
} from '../finding.ts'
import type { Metadata, Model, Profile } from '../snapshot.ts'
import { type Problem, type Scope, type Symptom, toSymptom } from './symptom.ts'
import type { SystemDiagnosis } from './system.ts'

export interface Context {
  now: number
  isLocal: boolean
  system: SystemDiagnosis
  /** By `toSubjectKey`. */
  profiles: ReadonlyMap<string, Profile>
  models: readonly Model[]
  /** The symptoms of the objects diagnosed so far, by `toSubjectKey`. */
  symptoms: ReadonlyMap<string, readonly Symptom[]>
}

export function createScope(
  kind: Subject['kind'],
  metadata: Metadata,
  context: Context,
  values: Values,
): Scope {
  const { name, namespace = '', uid } = metadata
  return {
    object: { kind, namespace, name },
    values: { name, namespace, uid, system: context.system.namespace, ...values },
  }
}

/** The key of another object in the same namespace. */
export const toNeighborKey = ({ object }: Scope, kind: ObjectKind, name: string): string =>
  toSubjectKey({ kind, namespace: object.namespace, name })

/** The root cause of another object's problem, if its status gives one of the reasons. */
export function findRoot(context: Context, key: string, reasons: readonly string[]): Finding | undefined {
  return context.symptoms.get(key)?.find(({ effect }) => reasons.includes(effect.reason))?.root
}

/** A cause is at least as urgent as what it causes. */
export function escalate(root: Finding, severity: Severity): Finding {
  return compareSeverity(severity, root.severity) < 0 ? { ...root, severity } : root
}

export function toHubOrOwnSymptom(scope: Scope, problem: Problem, { system }: Context): Symptom {
  return toSymptom(scope, problem, system.findHubCause(problem, scope))
}
