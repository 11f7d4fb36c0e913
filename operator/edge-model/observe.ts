// Gathers the input for an EdgeModel decision from the caches and the hub.
import { findCondition } from '#crds/common/find-condition.ts'
import { REASON_ANNOTATION } from '#crds/common/names.ts'
import { servesPersonalized } from '#crds/federated-round/personalization.ts'
import { tryHubCall } from '../hub-client/hub-result.ts'
import type { HubClient } from '#operator/hub-client/hub-client.ts'
import type { Caches } from '../runtime/caches.ts'
import { findOldAgents, indexAgentPods } from '../runtime/system-pods.ts'
import type { ObjectRef } from '#operator/kube/types.ts'
import { hasEnded, toNodeViews, toCampaign, toObserved } from '../runtime/views.ts'
import type { FederatedRound, EdgeModel } from '../runtime/types.ts'
import type { CampaignView, ConflictingModel, Observation } from './types.ts'
import { hasNameConflict } from './name-conflict.ts'
import { listServers } from '../runtime/sites.ts'

export interface Sources extends Pick<Caches, 'models' | 'campaigns' | 'profiles' | 'nodes' | 'ownPods'> {
  hub: HubClient
  /** The agents' memory limit. Default: that of the chart. */
  agentLimitBytes?: number | undefined
  /** The image of new edge pods. */
  edgeImage: string
  now: () => number
}

export async function observe(sources: Sources, ref: ObjectRef): Promise<Observation | undefined> {
  const resource = sources.models.get(ref)
  if (!resource) return undefined
  const model = toObserved(resource)
  const nodes = listServers(toNodeViews(sources.nodes.list()))
  // Read campaigns before the hub. If a campaign appears finished, the hub's state then includes its version.
  const campaigns = listCampaigns(sources, model)
  const hub = await tryHubCall(() => sources.hub.getModel(model.uid))
  const conflictingModels = await listConflictingModels(sources, model)
  return {
    now: sources.now(),
    model,
    nodes,
    campaigns,
    personalizedCampaigns: listCampaignUids(sources, model, ({ spec }) => servesPersonalized(spec)),
    refits: listCampaignUids(sources, model, ({ isRefit }) => isRefit === true),
    withheld: sources.campaigns
      .list(
        (each) =>
          each.metadata.namespace === model.namespace &&
          each.spec.modelRef?.name === model.name &&
          findCondition(each, 'Improved') !== undefined,
      )
      .map((each) => toObserved(each)),
    guaranteedCampaigns: sources.campaigns
      .list(
        ({ metadata, spec }) =>
          metadata.namespace === model.namespace &&
          spec.modelRef?.name === model.name &&
          spec.privacy?.guarantee !== undefined,
      )
      .map((campaign) => toCampaign(campaign)),
    conflictingModels,
    profiles: sources.profiles
      .list(({ metadata }) => metadata.namespace === model.namespace)
      .map(({ spec }) => spec),
    agentPods: indexAgentPods(sources.ownPods),
    oldAgents: findOldAgents(sources.ownPods, sources.edgeImage),
    agentLimitBytes: sources.agentLimitBytes,
    hub,
  }
}

async function listConflictingModels(
  { models, hub }: Sources,
  model: EdgeModel,
): Promise<ConflictingModel[]> {
  const others = [...models.values()]
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined && hasNameConflict(model, metadata))
    .map((each) => toObserved(each))
  return await Promise.all(
    others.map(async (other) => {
      const result = await tryHubCall(() => hub.getModel(other.uid))
      return { ...other, createdUnixMs: result.kind === 'known' ? result.state.createdUnixMs : undefined }
    }),
  )
}

function listCampaignUids(
  { campaigns }: Sources,
  { namespace, name }: EdgeModel,
  isListed: (campaign: FederatedRound) => boolean,
): string[] {
  return campaigns
    .list(({ metadata, spec }) => metadata.namespace === namespace && spec.modelRef?.name === name)
    .map((campaign) => toCampaign(campaign))
    .flatMap((campaign) => (isListed(campaign) ? campaign.uid : []))
}

function listCampaigns({ campaigns }: Sources, model: EdgeModel): CampaignView[] {
  if (!model.spec.retraining) return []
  return [...campaigns.values()]
    .filter(({ metadata }) => metadata.namespace === model.namespace)
    .map((campaign) => {
      const { ownerReferences = [], annotations = {} } = campaign.metadata
      const isCopy = ownerReferences.some(({ uid }) => uid === model.uid)
      return {
        ...toCampaign(campaign),
        hasEnded: hasEnded(campaign),
        copiedFor: isCopy ? (annotations[REASON_ANNOTATION] ?? '') : undefined,
      }
    })
}
