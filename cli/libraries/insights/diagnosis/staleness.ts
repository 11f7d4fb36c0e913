// Finds the objects whose status cannot be trusted, because the operator or the hub is not working on them.
import { info, warning } from '#crds/problems/advice.ts'
import { OPERATOR_LOG } from '#crds/problems/commands.ts'
import type { ObjectKind } from '../finding.ts'
import type { Metadata } from '../snapshot.ts'
import { type Context, createScope } from './context.ts'
import { type Symptom, toSymptom } from './symptom.ts'

export interface Watched {
  kind: ObjectKind
  metadata: Metadata
  observedGeneration: number | undefined
  /** False for a finished campaign, whose status is final. */
  isLive: boolean
  needsHub: boolean
}

/** A working operator reconciles a change within seconds, and a restarted one within this time. */
const RECONCILE_MS = 60_000

const PENDING = info('The operator has not processed the latest change yet.', 'Wait a few seconds.')
const IGNORED = warning(
  'The operator is running, but has not processed the latest change for over a minute.',
  "Read the operator's log.",
  OPERATOR_LOG,
)

export function diagnoseStaleness(watched: Watched, context: Context): Symptom[] {
  const { kind, metadata, isLive, needsHub } = watched
  const { operatorDown, hubDown, isOperatorLeading, suspectOperator } = context.system
  const scope = createScope(kind, metadata, context, {})
  const outages = isLive ? [operatorDown, needsHub ? hubDown : undefined] : []
  const symptoms = outages.flatMap((root) =>
    root ? { effect: { object: scope.object, reason: 'StatusStale' }, root } : [],
  )
  if ((watched.observedGeneration ?? -1) >= (metadata.generation ?? 0)) return symptoms
  const since = findChangeTime(watched)
  const isOverdue = context.now - Date.parse(since ?? '') > RECONCILE_MS
  const problem = { reason: 'NotReconciled', advice: isOverdue ? IGNORED : PENDING, since }
  const suspected = isOverdue && !isOperatorLeading ? suspectOperator(since) : undefined
  return [toSymptom(scope, problem, operatorDown ?? suspected), ...symptoms]
}

function findChangeTime({ metadata, observedGeneration = -1 }: Watched): string | undefined {
  if (observedGeneration < 0) return metadata.creationTimestamp
  const writes = (metadata.managedFields ?? []).filter(({ subresource }) => subresource === undefined)
  return (
    metadata.deletionTimestamp ??
    writes
      .flatMap(({ time }) => time ?? [])
      .sort()
      .at(-1)
  )
}
