// What the hub is told of spec.rollout. Labels of nodes are known to the operator alone, so that it says which nodes each step
// selects, and which somebody holds. Pure.
import { HOLD_LABEL } from '#crds/names.ts'
import type { RolloutPlan } from '#federation/wire/generated/tributary.ts'
import { selectedNodes } from '#operator/nodes.ts'
import type { EdgeModel, NodeView } from '#operator/objects.ts'

/** Undefined for a model whose versions go to all nodes at once. */
export function rolloutPlan(model: EdgeModel, serving: readonly NodeView[]): RolloutPlan | undefined {
  const { rollout } = model.spec
  if (!rollout) return undefined
  return {
    rollout: JSON.stringify(rollout),
    steps: rollout.steps.flatMap(({ nodeSelector }, step) =>
      nodeSelector ? [{ step, nodes: namesOf(selectedNodes(nodeSelector, serving)) }] : [],
    ),
    heldNodes: labelledNodes(model, serving),
  }
}

/** Nodes that keep their version for their label. It says nothing of models without spec.rollout. */
export function labelledNodes({ spec }: EdgeModel, serving: readonly NodeView[]): string[] {
  if (!spec.rollout) return []
  return namesOf(serving.filter(({ labels }) => (labels[HOLD_LABEL] ?? 'false') !== 'false'))
}

const namesOf = (nodes: readonly NodeView[]): string[] => nodes.map(({ name }) => name)
