// The settings that a campaign really uses, for comparisons and exports. Pure.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getTrees } from '#crds/federated-round/spec-access.ts'

/**
 * The API server fills in a network's defaults, such as an optimizer, also for trees, and omits those of the trees
 * unless the manifest has `trainer.trees`. A reader would take the optimizer's learning rate for that of the trees.
 */
export function toEffectiveSpec(spec: Partial<FederatedRoundSpec>): object {
  const trees = getTrees(spec)
  if (!trees) return spec
  const { aggregation: _aggregation, training, trainer, ...used } = spec
  const { loss, classWeights, storeClassWeights, seed } = training ?? {}
  return {
    ...used,
    training: training && { loss, classWeights, storeClassWeights, seed },
    trainer: { ...trainer, trees },
  }
}
