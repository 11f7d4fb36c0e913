// Finds the fields of a campaign that the hub's release would ignore or misread. Pure.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { CAPABILITIES, type Capability } from '#federation/capabilities/capabilities.ts'
import { MEAN_METRICS } from '#federation/metrics/settings.ts'
import { NEWEST_REVISION } from '#federation/revision.ts'
import type { Observation } from './types.ts'

/** The revision that the hub has stored, or the newest for a campaign that the hub has not seen. */
export function getRevision({ hub }: Pick<Observation, 'hub'>): number {
  return hub.kind === 'known' && hub.state.known ? (hub.state.revision ?? 0) : NEWEST_REVISION
}

type Uses = Record<string, (spec: FederatedRoundSpec, profiles: Observation['profiles']) => boolean>

/** The fields that need each capability. */
const FIELDS = {
  tasks: {
    'task.type': (spec) => !getCampaignType(spec).hasUpdates,
    'training.loss.type': ({ training }) => training?.loss?.type === 'Model',
    'training.classWeights': ({ training }) => training?.classWeights === 'SquareRoot',
    'training.augmentation': ({ training }) => training?.augmentation !== undefined,
    'evaluation.metrics': ({ evaluation }) => evaluation.metrics !== undefined,
    'evaluation.split': ({ evaluation }) => evaluation.split === 'Stratified',
    'until.metric': ({ until }) => until !== undefined && !MEAN_METRICS.some((name) => name === until.metric),
    'until.patience': ({ until }) => until?.patience !== undefined,
    publish: ({ publish }) => publish === 'BestRound',
  },
  protection: {
    'aggregation.clipping': ({ aggregation }) => aggregation.clipping !== undefined,
    'aggregation.maxSamples': ({ aggregation }) => aggregation.maxSamples !== undefined,
    privacy: ({ privacy }) => privacy !== undefined,
  },
  independentRows: { 'privacy.guarantee': ({ privacy }) => privacy?.guarantee?.type === 'Rows' },
  samplingRate: {
    'privacy.guarantee.rows.samplingRate': ({ privacy }) =>
      privacy?.guarantee?.rows?.samplingRate !== undefined,
  },
  sampleWeights: { 'dataset with a weightColumn': usesWeights },
  trainers: { trainer: (spec) => getCampaignType(spec).capability === 'trainers' },
  trees: { 'trainer.type': (spec) => getCampaignType(spec).capability === 'trees' },
  evaluators: { evaluators: ({ evaluators }) => evaluators !== undefined },
  offlineSeconds: {
    'completion.offlineSeconds': ({ completion }) => completion.offlineSeconds !== undefined,
  },
  storedClassWeights: {
    'training.storeClassWeights': ({ training }) => training?.storeClassWeights === true,
  },
} satisfies Partial<Record<Capability, Uses>>

function usesWeights(spec: FederatedRoundSpec, profiles: Observation['profiles']): boolean {
  if (!getCampaignType(spec).allows.sampleWeights) return false
  return profiles.some(({ spec: { datasets } }) =>
    datasets.some(({ name, weightColumn }) => name === spec.dataset && weightColumn !== undefined),
  )
}

/** Returns the fields that need the first of these capabilities that the campaign uses and the hub lacks. */
export function listUnsupported(
  { hub, campaign, profiles }: Observation,
  ...needed: (keyof typeof FIELDS)[]
): string[] {
  for (const capability of needed) {
    if (hub.kind !== 'known' || CAPABILITIES[capability].hub.has(hub.state)) continue
    const used = Object.entries<Uses[string]>(FIELDS[capability]).filter(([, isUsed]) =>
      isUsed(campaign.spec, profiles),
    )
    if (used.length > 0) return used.map(([field]) => `spec.${field}`)
  }
  return []
}

/** Such a hub must get no plan. */
export function isHubTooOld(observed: Observation): boolean {
  return (
    listUnsupported(
      observed,
      'protection',
      'independentRows',
      'samplingRate',
      'sampleWeights',
      'trainers',
      'trees',
      'evaluators',
      'offlineSeconds',
      'storedClassWeights',
    ).length > 0
  )
}
