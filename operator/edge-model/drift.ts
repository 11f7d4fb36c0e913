// Whether the answers of a model have changed since the first day of its version, on as many nodes as its EdgeModel names. The hub knows
// on how many. Pure.
import type { DriftState } from '#federation/wire/generated/tributary.ts'
import type { ConditionFacts, Verdict } from '#operator/conditions.ts'
import { hubUnreachable } from '#operator/conditions.ts'
import type { Observation } from './decision.ts'

export interface Drift {
  fact: ConditionFacts
  /** Undefined while the hub does not say. */
  nodes: number | undefined
}

/** Undefined without spec.retraining.drift. @param serving how many nodes should serve the model */
export function driftOf({ model, hub }: Observation, serving: number): Drift | undefined {
  const wanted = model.spec.retraining?.drift
  if (!wanted) return undefined
  const told = (verdict: Verdict, nodes?: number): Drift => ({ fact: { type: 'Drifted', ...verdict }, nodes })
  if (hub.kind === 'unreachable') return told(hubUnreachable(hub.message))
  const { drift } = hub.state
  if (!drift || drift.judged === 0) {
    const message = 'no node has given enough answers yet, on the first day of the version and on a later one'
    return told({ status: 'Unknown', reason: 'NotEnoughData', message }, drift?.drifted)
  }
  return told(verdictOf(drift, serving, wanted.nodesPercent), drift.drifted)
}

function verdictOf({ drifted, version }: DriftState, serving: number, percent: number): Verdict {
  const message = `${drifted} of ${serving} nodes answer unlike on the first day of version ${version}`
  return drifted > 0 && drifted * 100 >= percent * serving
    ? { status: 'True', reason: 'Drifted', message }
    : { status: 'False', reason: 'NotDrifted', message }
}
