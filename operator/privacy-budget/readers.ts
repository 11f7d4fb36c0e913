// Lists the campaigns that a budget may have to count, with the data sets that they read.
import type { ReadonlyCache } from '../kube/cache.ts'
import type { EdgeModelResource, FederatedRoundResource } from '../runtime/custom-resources.ts'
import type { FederatedRound } from '../runtime/types.ts'
import { toCampaign } from '../runtime/views.ts'

export interface Reader extends FederatedRound {
  /** With outputs.later, the labels come from a second data set. Unknown once the EdgeModel is deleted. */
  readonly labelDataset?: string | undefined
}

export interface ReaderSources {
  campaigns: ReadonlyCache<FederatedRoundResource>
  models: ReadonlyCache<EdgeModelResource>
}

export function listReaders({ campaigns, models }: ReaderSources, namespace: string): Reader[] {
  return campaigns
    .list(({ metadata }) => metadata.namespace === namespace)
    .map((resource) => {
      const { modelRef } = resource.spec
      const model = modelRef && models.get({ namespace, name: modelRef.name })
      return { ...toCampaign(resource), labelDataset: model?.spec.outputs?.[0]?.later?.dataset }
    })
}
