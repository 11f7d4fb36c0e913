// Pure helpers for status conditions. lastTransitionTime changes only with a condition's status, so an unchanged
// observation produces an identical status and no write.
import type { Condition } from '#crds/common/kubernetes.ts'
import type { Problem } from '#crds/problems/problems.ts'
import { truncate } from '#util/text/shorten.ts'

export interface ConditionInput extends Problem {
  type: string
  status: Condition['status']
}

export type ConditionState = Omit<ConditionInput, 'type'>

/** Leaves out all other properties of `problem`, which would end up in the status. */
export function toState(status: Condition['status'], { reason, message, details }: Problem): ConditionState {
  return { status, reason, message, ...(details && { details }) }
}

export function hubUnreachable(message: string): ConditionState {
  return { status: 'Unknown', reason: 'HubUnreachable', message: `the hub is unreachable: ${message}` }
}

interface StatusOwner {
  generation: number
  status: { conditions?: Condition[] | undefined } | undefined
}

/** Builds the status fields that all kinds with a status share. */
export function buildCommonStatus(
  { generation, status }: StatusOwner,
  inputs: ConditionInput[],
  now: number,
): { observedGeneration: number; conditions: Condition[] } {
  return {
    observedGeneration: generation,
    conditions: buildConditions(inputs, status?.conditions, { now, generation }),
  }
}

/** @param previous supplies lastTransitionTime for conditions whose status is unchanged */
export function buildConditions(
  inputs: ConditionInput[],
  previous: Condition[] | undefined,
  at: { now: number; generation: number },
): Condition[] {
  return inputs.map((input) => {
    const before = previous?.find((condition) => condition.type === input.type)
    const lastTransitionTime =
      before?.status === input.status ? before.lastTransitionTime : formatTimestamp(at.now)
    return {
      ...input,
      message: truncate(input.message, 1024),
      observedGeneration: at.generation,
      lastTransitionTime,
    }
  })
}

/** Builds Stalled (the user must act) or Reconciling for Flux and Helm. kstatus requires them True or absent. */
export function buildKstatusConditions(ready: ConditionState, isStalled: boolean): ConditionInput[] {
  const { status, reason, message } = ready
  return status === 'True'
    ? []
    : [{ type: isStalled ? 'Stalled' : 'Reconciling', status: 'True', reason, message }]
}

export function isConditionTrue(
  conditions: Pick<Condition, 'type' | 'status'>[] | undefined,
  type: string,
): boolean {
  return conditions?.some((condition) => condition.type === type && condition.status === 'True') ?? false
}

/** Formats as RFC 3339 without fractional seconds, as Kubernetes does. */
export function formatTimestamp(unixMs: number): string {
  return new Date(unixMs).toISOString().replace(/\.\d{3}Z$/, 'Z')
}
