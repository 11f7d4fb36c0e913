// Detects serving-name conflicts. Agents serve a model as `<namespace>.<name>`, and the oldest with a name also as
// `<name>`. The newer models get a condition. All do if the name has a dot, or if the hub sends agents no ages. Pure.
import { modelProblem } from '#crds/problems/problems.ts'
import { compareAge, type NamedModel, qualifiedName } from '#federation/model-name.ts'
import { formatList } from '#util/text/shorten.ts'
import type { ConditionInput } from '../runtime/conditions.ts'
import { selectNodes } from '../runtime/nodes.ts'
import type { NodeView } from '../runtime/types.ts'
import type { Observation } from './types.ts'

const MAX_LISTED = 5

export function hasNameConflict(one: NamedModel, other: NamedModel): boolean {
  if (one.name === other.name) return one.namespace !== other.namespace
  return one.name === qualifiedName(other) || qualifiedName(one) === other.name
}

/** The condition is omitted unless it is True. */
export function buildNameConflictConditions(
  { model, nodes, hub, conflictingModels = [] }: Observation,
  serving: readonly NodeView[],
): ConditionInput[] {
  if (conflictingModels.length === 0) return []
  const own = new Set(serving.map(({ name }) => name))
  const others = conflictingModels.filter(
    ({ spec, namespace }) =>
      spec.serving && selectNodes(spec.serving, namespace, nodes).some(({ name }) => own.has(name)),
  )
  if (others.length === 0) return []
  // An unreachable hub changes nothing on the nodes, and neither may it change the condition.
  if (hub.kind !== 'known') return keepCondition(model)
  const { createdUnixMs } = hub.state
  const isRanked = createdUnixMs !== undefined && [model, ...others].every(({ name }) => !name.includes('.'))
  const older = others
    .map((other) => ({ ...other, createdUnixMs: other.createdUnixMs ?? other.createdAt }))
    .filter((other) => compareAge(other, { ...model, createdUnixMs }) < 0)
  if (isRanked && older.length === 0) return []
  const names = isRanked ? older.toSorted(compareAge).map(qualifiedName) : others.map(qualifiedName).sort()
  const answering = isRanked ? names[0] : undefined
  const problem = modelProblem('NameConflict', formatList(names, MAX_LISTED), qualifiedName(model), answering)
  return [{ type: 'ShortNameAmbiguous', status: 'True', ...problem }]
}

function keepCondition({ status }: Observation['model']): ConditionInput[] {
  const last = status?.conditions?.find(({ type }) => type === 'ShortNameAmbiguous')
  if (!last) return []
  const problem = modelProblem('NameConflict', '', '')
  return [{ type: 'ShortNameAmbiguous', status: 'True', ...problem, message: last.message }]
}
