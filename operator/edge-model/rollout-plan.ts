// Builds the hub's plan for spec.rollout. Resolves node selectors, because the hub cannot see node labels.
import { HOLD_LABEL } from '#crds/common/names.ts'
import type { RolloutPlan } from '#federation/wire/generated/tributary.ts'
import { selectNodes } from '../runtime/nodes.ts'
import type { EdgeModel, NodeView } from '../runtime/types.ts'
import { listSites } from '../runtime/sites.ts'

/** Returns undefined without spec.rollout; versions then go to all nodes at once. */
export function buildRolloutPlan(model: EdgeModel, serving: readonly NodeView[]): RolloutPlan | undefined {
  const { rollout } = model.spec
  if (!rollout) return undefined
  const { includeSites } = rollout
  const followers = includeSites ? [] : toNames(listSites(serving))
  return {
    rollout: JSON.stringify(rollout),
    steps: rollout.steps.flatMap(({ nodeSelector }, step) =>
      nodeSelector
        ? [{ step, nodes: toNames(selectNodes({ nodeSelector, includeSites }, model.namespace, serving)) }]
        : [],
    ),
    heldNodes: listHeldNodes(model, serving),
    ...(followers.length > 0 && { followers: { nodes: followers } }),
  }
}

/** Lists the nodes with the hold label. The label has no effect on models without spec.rollout. */
export function listHeldNodes({ spec }: EdgeModel, serving: readonly NodeView[]): string[] {
  if (!spec.rollout) return []
  return toNames(serving.filter(({ labels }) => (labels[HOLD_LABEL] ?? 'false') !== 'false'))
}

const toNames = (nodes: readonly NodeView[]): string[] => nodes.map(({ name }) => name)
