// Builds the campaign plan for the hub. The plan is deterministic, so resending it is idempotent.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { flattenUnion } from '#crds/common/unions.ts'
import { readStrategyConfiguration } from '#federation/aggregation/configuration.ts'
import type {
  CampaignPlan,
  RoundPlan,
  RoundState,
  TierNode,
  TrainingPlan,
} from '#federation/wire/generated/tributary.ts'
import { HoldoutSplit, LateUpdates } from '#federation/wire/generated/tributary.ts'
import { parseQuantity } from '#crds/common/quantity.ts'
import { getLocalObjective } from '#federation/aggregation/create-strategy.ts'
import type { Observation } from './types.ts'
import { getPodName } from './participants/participants.ts'

export interface PlanParts {
  round: RoundPlan | undefined
  /** Nodes whose training pod may connect. */
  nodes: string[]
  /** The edge controller of each zone. */
  tiers: TierNode[]
  /** Why the campaign ended. Training pods exit once this is set. Absent while the campaign is running. */
  finished?: string
  /** True while the edge controllers of a finished campaign are still needed. */
  controllersStay?: boolean
}

export function buildCampaignPlan(observed: Observation, parts: PlanParts): CampaignPlan {
  const { campaign } = observed
  return {
    uid: campaign.uid,
    namespace: campaign.namespace,
    name: campaign.name,
    modelUid: observed.model?.uid ?? '',
    training: { ...buildTrainingPlan(campaign.spec), ...buildSurveyPlan(observed) },
    participants: parts.nodes.map((node) => ({ node, pod: getPodName(campaign, node) })),
    round: parts.round,
    finished: parts.finished !== undefined,
    finishedReason: parts.finished ?? '',
    controllersStay: parts.controllersStay ?? false,
    evaluationDeadlineSeconds: campaign.spec.evaluation.deadlineSeconds,
    tiers: parts.tiers,
    lateUpdates: LATE_UPDATES[campaign.spec.lateUpdates],
  }
}

const LATE_UPDATES = {
  Drop: LateUpdates.DROP,
  Carry: LateUpdates.CARRY,
  Discount: LateUpdates.DISCOUNT,
} as const satisfies Record<FederatedRoundSpec['lateUpdates'], LateUpdates>

/** Rebuilds the plan of a round that the hub is already running, with its original participants. */
export function rebuildRoundPlan(observed: Observation, round: RoundState, pool: number): RoundPlan {
  return {
    round: round.round,
    attempt: round.attempt,
    participants: round.participants,
    minimumUpdates: round.minimumUpdates,
    deadlineSeconds: observed.campaign.spec.completion.deadlineSeconds,
    rounds: observed.campaign.spec.rounds,
    population: Math.max(pool, round.participants.length),
  }
}

/** With FedBuff, a round closes once enough updates have arrived. The other nodes keep training. */
export function isBuffered({ aggregation }: FederatedRoundSpec): boolean {
  return aggregation.strategy.type === 'FedBuff'
}

/** Omitted unless needed, so that the plan stays identical to that of older releases. */
function buildSurveyPlan({ model, campaign }: Observation): Pick<TrainingPlan, 'survey'> {
  const { training, survey } = campaign.spec
  const shape = model?.survey ?? { columns: 0, classes: 0 }
  if (shape.columns === 0 && training.classWeights !== 'Balanced') return {}
  return { survey: { minimumSamples: survey.minSamples, ...shape } }
}

function buildTrainingPlan(spec: FederatedRoundSpec): TrainingPlan {
  const { optimizer, epochs, seed, schedule } = spec.training
  const { upload, download } = spec.transfer
  return {
    training: JSON.stringify(buildTrainingConfig(spec)),
    local: {
      epochs,
      learningRate: optimizer.learningRate,
      seed,
      holdoutFraction: spec.evaluation.holdoutFraction,
      holdoutSplit: spec.evaluation.split === 'Tail' ? HoldoutSplit.TAIL : HoldoutSplit.RANDOM,
    },
    schedule: JSON.stringify({ ...flattenUnion(schedule), warmupRounds: schedule.warmupRounds }),
    strategy: JSON.stringify(flattenUnion(spec.aggregation.strategy)),
    transfer: JSON.stringify({ upload: { ...upload, codec: flattenUnion(upload.codec) }, download }),
    ...(spec.personalization && { personalization: JSON.stringify(flattenUnion(spec.personalization)) }),
  }
}

/** Converts the spec to the compiler's training configuration, which has the same defaults. */
export function buildTrainingConfig({ training, aggregation }: FederatedRoundSpec): object {
  const { loss, optimizer, batchSize, threads, gradientClipping, output, frozenParameters } = training
  const isBalanced = training.classWeights === 'Balanced'
  const memoryLimit = parseQuantity(training.memoryLimit)
  return {
    loss: flattenUnion(loss),
    optimizer: flattenUnion(optimizer),
    batchSize,
    // Omitted for one thread, so that the plan stays identical to that of older releases.
    ...(threads > 1 && { threads }),
    objective: getLocalObjective(readStrategyConfiguration(flattenUnion(aggregation.strategy))),
    ...(isBalanced && { classWeights: 'Balanced' }),
    ...(gradientClipping && { gradientClipping }),
    ...(output !== undefined && { output }),
    ...(frozenParameters && { frozen: frozenParameters }),
    ...(training.adapters && { adapters: { ...training.adapters, seed: training.seed } }),
    ...(training.device && { device: training.device }),
    ...(memoryLimit !== undefined && { memoryLimitBytes: Math.max(1, Math.floor(memoryLimit)) }),
  }
}
