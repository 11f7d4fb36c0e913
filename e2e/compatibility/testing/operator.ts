// Runs the current operator's decision logic against a real hub. Uses the test model and a one-round campaign.
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { API_VERSION, FINALIZER } from '#crds/common/names.ts'
import { decide as decideModel } from '#operator/edge-model/decide.ts'
import { observe as observeModel } from '#operator/edge-model/observe.ts'
import { decide as decideCampaign } from '#operator/federated-round/decide.ts'
import { observe as observeCampaign } from '#operator/federated-round/observe.ts'
import type { HubClient } from '#operator/hub-client/hub-client.ts'
import { Cache } from '#operator/kube/cache.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import type {
  DeviceProfileResource,
  EdgeModelResource,
  FederatedRoundResource,
} from '#operator/runtime/custom-resources.ts'

import { CAMPAIGN, MODEL } from './campaign.ts'

const NAMES = { namespace: 'city', name: 'traffic' }
const TYPE_META = { apiVersion: API_VERSION }
const FINALIZERS = [FINALIZER]
const CREATED = { generation: 1, resourceVersion: '1', creationTimestamp: '2026-01-01T00:00:00Z' }

export interface Decisions {
  /** Reason of the EdgeModel's RolledOut condition. */
  readonly rolledOut: string | undefined
  /** Reason of the FederatedRound's Progressing condition. */
  readonly progressing: string | undefined
  readonly publishes: boolean
}

/** @param rollout the EdgeModel's rollout spec, as already sent to the hub */
export async function computeDecisions(hub: HubClient, rollout?: object): Promise<Decisions> {
  const serving = { nodeSelector: { matchLabels: { site: 'north' } } }
  const model: EdgeModelResource = {
    ...TYPE_META,
    kind: 'EdgeModel',
    status: { observedGeneration: 1 },
    metadata: { ...NAMES, ...CREATED, uid: MODEL, finalizers: FINALIZERS },
    spec: EdgeModelSpec.parse({ source: { storageUri: 'configmap://model/model.onnx' }, serving, rollout }),
  }
  const campaign: FederatedRoundResource = {
    ...TYPE_META,
    kind: 'FederatedRound',
    metadata: { ...NAMES, ...CREATED, uid: CAMPAIGN, finalizers: FINALIZERS },
    spec: FederatedRoundSpec.parse({
      modelRef: { name: NAMES.name },
      dataset: 'samples',
      rounds: 1,
      participants: { profiles: ['gateways'] },
      completion: { minUpdates: 2, deadlineSeconds: 60 },
      training: { loss: { type: 'MeanSquaredError' } },
    }),
  }
  const sources = {
    models: createCache(model),
    campaigns: createCache(campaign),
    profiles: createCache<DeviceProfileResource>(),
    nodes: createCache(),
    pods: createCache(),
    ownPods: createCache(),
    listPods: async () => Promise.resolve([]),
    hub,
    now: () => Date.now(),
  }
  const modelView = await observeModel(sources, NAMES)
  const campaignView = await observeCampaign(sources, NAMES)
  if (!modelView || !campaignView) throw new Error('unreachable: both are in the caches')
  const { status, actions } = decideCampaign(campaignView)
  return {
    rolledOut: getReason(decideModel(modelView).status, 'RolledOut'),
    progressing: getReason(status, 'Progressing'),
    publishes: actions.some(({ kind }) => kind === 'publishVersion'),
  }
}

type Conditioned = { conditions?: readonly { type: string; reason: string }[] | undefined } | undefined

function getReason(status: Conditioned, condition: string): string | undefined {
  return status?.conditions?.find(({ type }) => type === condition)?.reason
}

function createCache<T extends KubeObject>(...objects: T[]): Cache<T> {
  const cache = new Cache<T>((error) => {
    throw error
  })
  for (const object of objects) cache.receive({ type: 'applied', object }, (cached) => cached)
  return cache
}
