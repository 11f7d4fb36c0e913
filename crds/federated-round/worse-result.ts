import { findCondition, type HasConditions } from '../common/find-condition.ts'
import type { Condition } from '../common/kubernetes.ts'

/** Returns the condition that says why the campaign's result is withheld, if that is because it is clearly worse. */
export function findWorseResult(campaign: HasConditions): Condition | undefined {
  const condition = findCondition(campaign, 'Improved')
  return condition?.reason === 'WorseThanBase' ? condition : undefined
}
