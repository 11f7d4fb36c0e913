// Computes the Drifted condition from the hub's count of drifted nodes and spec.retraining.drift.nodesPercent.
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { modelProblem } from '#crds/problems/problems.ts'
import type { DriftState, ModelPlan } from '#federation/wire/generated/tributary.ts'
import type { ConditionInput, ConditionState } from '../runtime/conditions.ts'
import { hubUnreachable } from '../runtime/conditions.ts'
import type { Observation } from './types.ts'
import { hasWeightsOnly, needsPredictions } from './weights-only.ts'

export interface Drift {
  fact: ConditionInput
  /** Number of drifted nodes; undefined until the hub reports it. */
  nodes: number | undefined
}

export function buildDriftPlan({
  retraining,
}: EdgeModelSpec): Pick<ModelPlan, 'driftPeriodSeconds' | 'driftLimit'> {
  const { periodSeconds, limit } = retraining?.drift ?? {}
  return { ...(periodSeconds && { driftPeriodSeconds: periodSeconds }), ...(limit && { driftLimit: limit }) }
}

/** Returns undefined without spec.retraining.drift. */
export function evaluateDrift({ model, hub }: Observation, servingCount: number): Drift | undefined {
  const driftSpec = model.spec.retraining?.drift
  if (!driftSpec) return undefined
  const toDrift = (verdict: ConditionState, nodes?: number): Drift => ({
    fact: { type: 'Drifted', ...verdict },
    nodes,
  })
  if (hasWeightsOnly({ model, hub }))
    return toDrift(needsPredictions('Unknown', 'drift is never detected: remove spec.retraining.drift'))
  if (hub.kind === 'unreachable') return toDrift(hubUnreachable(hub.message))
  const { drift } = hub.state
  if (!drift || drift.judged === 0)
    return toDrift({ status: 'Unknown', ...modelProblem('NotEnoughData') }, drift?.drifted)
  return toDrift(compareWithThreshold(drift, servingCount, driftSpec.nodesPercent), drift.drifted)
}

function compareWithThreshold(
  { drifted, version }: DriftState,
  servingCount: number,
  percent: number,
): ConditionState {
  return drifted > 0 && drifted * 100 >= percent * servingCount
    ? { status: 'True', ...modelProblem('Drifted', drifted, servingCount, version) }
    : { status: 'False', ...modelProblem('NotDrifted', drifted, servingCount, version) }
}
