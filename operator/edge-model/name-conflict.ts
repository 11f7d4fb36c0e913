// Detects serving-name conflicts. Agents serve a model as `<namespace>.<name>`, and also as `<name>` if that is unique
// on the node. One team's new model can thus break another team's clients. Both models get a condition. Pure.
import { modelProblem } from '#crds/problems/problems.ts'
import { type NamedModel, qualifiedName } from '#federation/model-name.ts'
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
  { model, nodes, conflictingModels = [] }: Observation,
  serving: readonly NodeView[],
): ConditionInput[] {
  if (conflictingModels.length === 0) return []
  const own = new Set(serving.map(({ name }) => name))
  const others = conflictingModels.filter(
    ({ spec, namespace }) =>
      spec.serving && selectNodes(spec.serving, namespace, nodes).some(({ name }) => own.has(name)),
  )
  if (others.length === 0) return []
  const names = others.map(qualifiedName).sort()
  const problem = modelProblem('NameConflict', formatList(names, MAX_LISTED), qualifiedName(model))
  return [{ type: 'ShortNameAmbiguous', status: 'True', ...problem }]
}
