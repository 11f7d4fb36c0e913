// A campaign of each type, and what the operator and the hub hold about it.
import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { withFiles } from '#crds/device-profile/readings.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { minimalModel } from '#crds/testing/manifests.ts'
import { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { validateCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import { getProtection } from '#federation/coordinator/plan/protection.ts'
import type { SiteAssignment } from '#federation/sites/documents.ts'
import type { CampaignPlan } from '#federation/wire/generated/tributary.ts'
import { unknownCampaign } from '#hub/campaigns/campaign-state.ts'
import { metadata } from '#insights/testing/objects.ts'
import { decide } from '#operator/federated-round/decide.ts'
import type { Observation } from '#operator/federated-round/types.ts'
import type { SiteResource } from '#operator/runtime/custom-resources.ts'
import { listAssignments } from '#operator/site/assignments.ts'
import { aCampaign, anObservation, aProfile, T0 } from '#operator/testing/builders.ts'
import { ROWS_SPEC } from '#site-agent/testing/assignments.ts'

const container = { image: 'trainer:1', metrics: [{ name: 'eval_loss', reportAs: 'loss' }] }
const TRAINER = { training: undefined, trainer: { type: 'Container', container } }
const EVALUATION = { rounds: undefined, training: undefined, task: { type: 'Evaluation' } }
const statistics = { columns: [{ name: 'age', binEdges: [0, 50, 100] }] }

/** Changes to the FederatedRound's spec. */
export const CAMPAIGNS = {
  training: {},
  'training-survey': { training: { loss: { type: 'SoftmaxCrossEntropy' }, classWeights: 'Balanced' } },
  'training-private': ROWS_SPEC,
  trainer: TRAINER,
  'trainer-private': {
    ...TRAINER,
    aggregation: { clipping: { type: 'Fixed', fixed: { maximumNorm: 1 } } },
    privacy: { guarantee: { type: 'Nodes', epsilon: 8, delta: 1e-6, maxRounds: 3 } },
  },
  evaluation: EVALUATION,
  'evaluation-trainer': { ...EVALUATION, ...TRAINER },
  statistics: { ...EVALUATION, modelRef: undefined, task: { type: 'Statistics', statistics } },
  trees: { trainer: { type: 'Trees' }, completion: { minUpdates: 3 } },
}

const PROFILE = DeviceProfileSpec.parse({
  includeSites: true,
  nodeSelector: { matchLabels: { site: 'north' } },
  datasets: [
    { name: 'digits', hostPath: '/srv/digits/samples.csv', labelColumns: ['label'], allowTrainers: true },
  ],
})

export function observe(spec: object, changes: Partial<Observation> = {}): Observation {
  const campaign = aCampaign(spec)
  return anObservation({
    campaign,
    ...(!campaign.spec.modelRef && { model: undefined }),
    profiles: [aProfile({ spec: withFiles({ ...aProfile(), spec: PROFILE }) })],
    allowedTrainers: 'All',
    hub: { kind: 'known', state: unknownCampaign(campaign.uid) },
    ...changes,
  })
}

export function planFirstRound(spec: object): CampaignPlan {
  return decide(observe(spec)).actions.find((action) => action.kind === 'applyCampaign')!.plan
}

export function assignToSite(spec: object): SiteAssignment {
  const sources = {
    campaigns: { list: () => [{ metadata: metadata('digits'), spec: aCampaign(spec).spec }] },
    models: {
      list: () => [],
      get: () => ({ metadata: metadata('model'), spec: EdgeModelSpec.parse(minimalModel().spec) }),
    },
    profiles: { get: () => ({ metadata: metadata('gateway'), spec: PROFILE }) },
  } as unknown as Parameters<typeof listAssignments>[0]
  const site = { metadata: metadata('clinic', { labels: { site: 'north' } }), spec: { namespaces: ['city'] } }
  const [assignment] = listAssignments(sources, site as SiteResource).assignments
  return JSON.parse(JSON.stringify(assignment)) as SiteAssignment
}

export const blob = (digest: string): { digest: string; size: number } => ({ digest, size: 8 })

/** Returns the hub's campaign with an open round and connected nodes, before its model is compiled. */
export async function openRound(directory: string, plan: CampaignPlan, round = 1): Promise<Campaign> {
  const campaign = await Campaign.create(directory, validateCampaignPlan(plan))
  const { participants, minimumUpdates, population } = plan.round!
  await campaign.open({
    round,
    attempt: 1,
    participants,
    minimumUpdates,
    population,
    openedMs: T0,
    deadlineMs: T0 + 60_000,
    base: blob('base'),
    state: {},
    ...(getProtection(campaign.plan).clipping && { clippingNorm: 1 }),
    learningRate: campaign.plan.training.local.learningRate,
  })
  for (const node of participants) campaign.presence.update(node, { stream: {}, lastSeenMs: T0 })
  return campaign
}

export async function compileModel(campaign: Campaign): Promise<void> {
  if (campaign.plan.modelUid === '') return
  await campaign.saveStart({
    baseVersion: 1,
    baseDigest: 'version',
    graphs: { manifest: blob('manifest') },
    parameters: blob('base'),
    trainableCount: 2,
    tensors: [{ shape: [2], trainable: true }],
    localRanges: [],
  })
}
