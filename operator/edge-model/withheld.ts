// Warns that a campaign's result was not published, until the campaign is deleted or the model has a newer version. Pure.
import { findCondition } from '#crds/common/find-condition.ts'
import { modelProblem } from '#crds/problems/problems.ts'
import type { ModelState } from '#federation/wire/generated/tributary.ts'
import type { ConditionInput } from '../runtime/conditions.ts'
import { findNewerVersion } from '../runtime/newer-version.ts'
import type { Observation } from './types.ts'

const TYPE = 'Improved'

/** @param state undefined while the versions are unknown. No warning then appears that was not there before. */
export function buildWithheldConditions(
  { model, withheld = [] }: Observation,
  state: ModelState | undefined,
): ConditionInput[] {
  const [newest] = withheld
    .filter(({ uid, status }) => findNewerVersion(state, uid, status?.baseVersion ?? 0) === undefined)
    .toSorted((a, b) => b.createdAt - a.createdAt)
  const cause = newest && findCondition(newest, TYPE)
  // A campaign that ended before this EdgeModel was created has trained another one of the same name.
  const isOwn = cause && Date.parse(cause.lastTransitionTime) >= model.createdAt
  if (!isOwn || !(state ?? findCondition(model, TYPE))) return []
  const { message, details } = cause
  return [
    {
      type: TYPE,
      status: 'False',
      ...modelProblem('ResultWithheld', newest.name, message),
      ...(details && { details }),
    },
  ]
}
