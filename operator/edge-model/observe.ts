// Gathers the input for an EdgeModel decision from the caches and the hub.
import { REASON_ANNOTATION } from '#crds/names.ts'
import { ask } from '#operator/hub-client/from-hub.ts'
import type { HubClient } from '#operator/hub-client/hub-client.ts'
import type { ReadonlyCache } from '#operator/kube/cache.ts'
import type { Node, Pod } from '#operator/kube/resources.ts'
import { agentPodsOf } from '#operator/installation.ts'
import type { ObjectRef } from '#operator/kube/types.ts'
import type { EdgeModelResource, FederatedRoundResource } from '#operator/resources.ts'
import { hasEnded, nodeViews, observedOf } from '#operator/views.ts'
import type { EdgeModel } from '#operator/objects.ts'
import type { CampaignView, Observation } from './decision.ts'
import { isNamesake } from './name-conflict.ts'

export interface Sources {
  models: ReadonlyCache<EdgeModelResource>
  campaigns: ReadonlyCache<FederatedRoundResource>
  nodes: ReadonlyCache<Node>
  ownPods: ReadonlyCache<Pod>
  hub: HubClient
  now: () => number
}

export async function observe(sources: Sources, ref: ObjectRef): Promise<Observation | undefined> {
  const resource = sources.models.get(ref)
  if (!resource) return undefined
  const model = observedOf(resource)
  const nodes = nodeViews(sources.nodes.list())
  // Read campaigns first, so that the hub's state includes the version of every campaign seen as finished.
  const campaigns = campaignsOf(sources, model)
  const hub = await ask(() => sources.hub.getModel(model.uid))
  const namesakes = [...sources.models.values()]
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined && isNamesake(model, metadata))
    .map((each) => observedOf(each))
  return {
    now: sources.now(),
    model,
    nodes,
    campaigns,
    namesakes,
    agentPods: agentPodsOf(sources.ownPods),
    hub,
  }
}

function campaignsOf({ campaigns }: Sources, model: EdgeModel): CampaignView[] {
  if (!model.spec.retraining) return []
  return [...campaigns.values()]
    .filter(({ metadata }) => metadata.namespace === model.namespace)
    .map((campaign) => {
      const { ownerReferences = [], annotations = {} } = campaign.metadata
      const isCopy = ownerReferences.some(({ uid }) => uid === model.uid)
      return {
        ...observedOf(campaign),
        hasEnded: hasEnded(campaign),
        copiedFor: isCopy ? (annotations[REASON_ANNOTATION] ?? '') : undefined,
      }
    })
}
