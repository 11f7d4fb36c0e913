import type { Condition } from './kubernetes.ts'

export interface HasConditions {
  readonly status?: { readonly conditions?: readonly Condition[] | undefined } | undefined
}

export function findCondition({ status }: HasConditions, type: string): Condition | undefined {
  return status?.conditions?.find((condition) => condition.type === type)
}
