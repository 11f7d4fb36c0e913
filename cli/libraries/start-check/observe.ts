// Shows the operator a folder's campaign as it would see it at the start of a local run.
import { CampaignSizes, ModelState, ModelState_Phase } from '#federation/wire/generated/tributary.ts'
import { unknownCampaign } from '#hub/campaigns/campaign-state.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { observe } from '#operator/federated-round/observe.ts'
import type { Observation } from '#operator/federated-round/types.ts'
import type { HubClient } from '#operator/hub-client/hub-client.ts'
import { type KubeObject, toKey } from '#operator/kube/types.ts'
import { createLiveCache } from '#simulation/engine/live-cache.ts'
import type { Round } from './finding.ts'
import type { CompiledLocally } from './model.ts'

type Objects = Pick<CampaignFolder, 'models'> &
  Partial<Pick<CampaignFolder, 'profiles' | 'budgets' | 'nodes'>>

/** Every node is ready, and the hub has admitted the model. Without `compiled`, it does not know the model's size yet. */
export async function observeStart(
  { models, profiles = [], budgets = [], nodes = [] }: Objects,
  round: Round,
  now: number,
  compiled?: CompiledLocally,
): Promise<Observation> {
  const creationTimestamp = new Date(now).toISOString()
  const toCache = <Object extends KubeObject>(objects: readonly Object[]) => {
    const created = objects.map((each) => ({
      ...each,
      metadata: { ...each.metadata, uid: UID, creationTimestamp },
    }))
    return createLiveCache(() => created)
  }
  const status = {
    conditions: [{ type: 'Ready', status: 'True' as const, lastTransitionTime: creationTimestamp }],
  }
  const sources = {
    campaigns: toCache([{ ...round, status: undefined }]),
    models: toCache(models),
    profiles: toCache(profiles),
    budgets: toCache(budgets),
    nodes: toCache(nodes.map((node) => ({ ...node, status }))),
    pods: toCache<never>([]),
    listPods: () => Promise.resolve([]),
    hub: createHub(compiled),
    allowedTrainers: 'All' as const,
    now: () => now,
  }
  const observed = await observe(sources, round.metadata)
  if (!observed) throw new Error(`unreachable: ${toKey(round.metadata)} is in the cache`)
  return observed
}

const UID = '00000000-0000-4000-8000-000000000000'

function createHub(compiled: CompiledLocally | undefined): HubClient {
  const { parameterCount = 0, size } = compiled ?? {}
  const sizes = size && CampaignSizes.fromPartial({ ...size, graphBytes: size.setupBytes })
  const reads: Pick<HubClient, 'getModel' | 'getCampaign' | 'getPlanning' | 'getCompletion'> = {
    getModel: (uid) =>
      Promise.resolve(ModelState.fromPartial({ uid, phase: ModelState_Phase.READY, parameterCount })),
    getCampaign: (uid) => Promise.resolve(unknownCampaign(uid)),
    getPlanning: () => Promise.resolve({ nodes: [], sizes }),
    getCompletion: () => Promise.resolve(undefined),
  }
  // An observation only reads.
  return reads as HubClient
}
