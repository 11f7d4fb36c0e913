// Reports the effect of spec.revisionHistoryLimit, and warns before the hub's volume is full. Pure.
import { modelProblem } from '#crds/problems/problems.ts'
import type { RetentionState } from '#federation/wire/generated/tributary.ts'
import type { ConditionInput, ConditionState } from '../runtime/conditions.ts'
import type { Observation } from './types.ts'

/** Neither condition affects Ready. */
export function buildRetentionConditions({
  model,
  hub,
}: Pick<Observation, 'model' | 'hub'>): ConditionInput[] {
  if (hub.kind !== 'known') return []
  const { retention } = hub.state
  const limit = model.spec.revisionHistoryLimit
  const conditions: ConditionInput[] = []
  if (limit !== undefined && retention)
    conditions.push({ type: 'HistoryLimited', ...evaluateLimit(limit, retention) })
  if (retention?.volumeWarning) {
    const message = retention.volumeWarning
    conditions.push({ type: 'StorageAvailable', status: 'False', reason: 'VolumeAlmostFull', message })
  }
  return conditions
}

function evaluateLimit(limit: number, { stored, pruned }: RetentionState): ConditionState {
  return { status: 'True', ...modelProblem('HistoryLimited', stored, pruned, stored - limit - 1) }
}
