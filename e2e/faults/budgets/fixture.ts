// The objects of a history: one node, a profile, a model, budgets and campaigns.
import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { PrivacyBudgetSpec } from '#crds/privacy-budget/privacy-budget.ts'
import { minimalModel, minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import { ModelPlan } from '#federation/wire/generated/tributary.ts'
import { nodes } from '#operator/kube/resources.ts'
import {
  deviceProfiles,
  edgeModels,
  federatedRounds,
  privacyBudgets,
  type FederatedRoundResource,
} from '#operator/runtime/custom-resources.ts'
import { NAMESPACE, World } from './world.ts'

export const DATASET = 'scans'

const labels = { tier: 'edge' }
const PROFILE = DeviceProfileSpec.parse(
  minimalProfile({
    nodeSelector: { matchLabels: labels },
    datasets: [{ name: DATASET, hostPath: '/srv/scans.csv', labelColumns: ['label'] }],
  }).spec,
)

export const toRef = (name: string): { namespace: string; name: string } => ({ namespace: NAMESPACE, name })

export async function createWorld(): Promise<World> {
  const world = new World()
  const status = { conditions: [{ type: 'Ready', status: 'True' as const }] }
  await world.client.create(nodes, {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'a', labels },
    status,
  })
  await world.create(deviceProfiles, { metadata: toRef('gateway'), spec: PROFILE })
  const spec = EdgeModelSpec.parse(minimalModel().spec)
  const { metadata } = await world.create(edgeModels, { metadata: toRef('digits'), spec })
  await world.hub.applyModel(ModelPlan.fromPartial({ ...toRef('digits'), uid: metadata.uid ?? '' }))
  return world
}

export async function createBudget(
  world: World,
  spec: Pick<PrivacyBudgetSpec, 'protects' | 'groupBy' | 'epsilon'>,
  name = DATASET,
): Promise<void> {
  await world.create(privacyBudgets, {
    metadata: toRef(name),
    spec: { dataset: DATASET, delta: 1e-6, ...spec },
  })
}

export interface CampaignOptions {
  /** Absent: no guarantee. */
  readonly type?: 'Nodes' | 'Rows' | undefined
  readonly epsilon?: number
  readonly maxRounds?: number
  readonly rounds?: number
  readonly spec?: object
}

export function createCampaign(
  world: World,
  name: string,
  options: CampaignOptions,
): Promise<FederatedRoundResource> {
  const { type, epsilon = 6, maxRounds = 6, rounds = maxRounds } = options
  const guarantee = {
    type,
    epsilon,
    delta: 1e-6,
    maxRounds,
    ...(type === 'Rows' && { rows: { samplingRate: 0.08 } }),
  }
  const protection = type && {
    aggregation: { clipping: { type: 'Adaptive' } },
    evaluation: { split: 'Random' },
    privacy: { guarantee },
  }
  const { spec } = minimalRound({ dataset: DATASET, rounds, ...protection, ...options.spec })
  return world.create(federatedRounds, { metadata: toRef(name), spec: FederatedRoundSpec.parse(spec) })
}
