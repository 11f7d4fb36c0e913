// Builds the campaign plan for the hub. The plan is deterministic, so resending it is idempotent.
import * as z from 'zod'
import { getRounds, getTaskType, isBuiltinSpec, isTrainingSpec } from '#crds/federated-round/spec-access.ts'
import { DEFAULT_ZONE_LABEL } from '#crds/federated-round/hierarchy.ts'
import { Training } from '#crds/federated-round/training.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { flattenUnion } from '#crds/common/unions.ts'
import { readStrategyConfiguration } from '#federation/aggregation/configuration.ts'
import type {
  CampaignPlan,
  Participant,
  RoundPlan,
  RoundState,
  TierNode,
  TrainingPlan,
} from '#federation/wire/generated/tributary.ts'
import { HoldoutSplit, LateUpdates } from '#federation/wire/generated/tributary.ts'
import { parseQuantity } from '#crds/common/quantity.ts'
import { getLocalObjective } from '#federation/aggregation/create-strategy.ts'
import { resolveProtection } from '#federation/privacy/settings-from-spec.ts'
import { memoize } from '#util/memoize.ts'
import { getRevision } from './hub-support.ts'
import { getPlanningLimit } from './memory.ts'
import type { Observation } from './types.ts'
import { getPodName } from './participants/participants.ts'
import { findNode } from './participants/pool.ts'
import { listPlannedFields } from './planner/facts.ts'
import { buildEvaluationSettings, buildTaskPlan, type PlanSubject } from './task-plan.ts'
import { buildTrainerSettings } from './trainer-plan.ts'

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
    ...buildWorkPlan(observed, getRevision(observed)),
    participants: parts.nodes.map((node) => buildParticipant(observed, node)),
    round: parts.round,
    finished: parts.finished !== undefined,
    finishedReason: parts.finished ?? '',
    controllersStay: parts.controllersStay ?? false,
    evaluationDeadlineSeconds: campaign.spec.evaluation.deadlineSeconds,
    tiers: parts.tiers,
    lateUpdates: LATE_UPDATES[campaign.spec.lateUpdates],
    revision: getRevision(observed),

    ...(listPlannedFields(observed).length > 0 && { tracksNodes: true }),
  }
}

/** The part of the plan that says what a node computes. */
export function buildWorkPlan(
  subject: PlanSubject,
  revision: number,
): Pick<CampaignPlan, 'training' | 'task' | 'bestBy' | 'podLimitBytes'> {
  const { spec } = subject.campaign
  const training = getTaskType(spec) === 'Statistics' ? undefined : buildTrainingPlan(subject, revision)
  return { training, ...buildTaskPlan(spec), ...toPodLimit(subject) }
}

function toPodLimit({ campaign, model }: PlanSubject): Pick<CampaignPlan, 'podLimitBytes'> {
  const podLimitBytes = getPlanningLimit(campaign.spec, model?.data)
  return podLimitBytes === undefined ? {} : { podLimitBytes }
}

function buildParticipant(observed: Observation, node: string): Participant {
  const { campaign } = observed
  const statistics = campaign.spec.task?.statistics
  const zone = statistics && findNode(observed, node)?.labels[statistics.zoneLabel ?? DEFAULT_ZONE_LABEL]
  const pod = getPodName(campaign, node)
  const certificate = getCertificates(observed).get(pod)
  return {
    node,
    pod,
    ...(zone !== undefined && zone !== '' && { zone }),
    ...(certificate !== undefined && { certificate }),
  }
}

/** By pod name. A pod that is being deleted has none, because its successor may have another key. */
const getCertificates = memoize(({ pods }: Observation): ReadonlyMap<string, string | undefined> => {
  const certified = pods.filter(({ certificate, deleting }) => certificate !== undefined && !deleting)
  return new Map(certified.map(({ name, certificate }) => [name, certificate]))
})

export const SPLITS = {
  Tail: HoldoutSplit.TAIL,
  Random: HoldoutSplit.RANDOM,
  Stratified: HoldoutSplit.STRATIFIED,
  // The pod's data set configuration selects the groups, so older hubs and edge controllers need not know them.
  Groups: HoldoutSplit.RANDOM,
} as const satisfies Record<FederatedRoundSpec['evaluation']['split'], HoldoutSplit>

/** The settings of an Evaluation without spec.training. The hub infers the loss from the model. */
const DEFAULT_TRAINING = z.object(Training.shape).omit({ loss: true }).parse({})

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
    rounds: getRounds(observed.campaign.spec),
    population: Math.max(pool, round.participants.length),
    ...(round.enoughUpdates !== undefined && { enoughUpdates: round.enoughUpdates }),
    ...(round.probing && { probing: round.probing }),
  }
}

/** With FedBuff, a round closes once enough updates have arrived. The other nodes keep training. */
export function isBuffered({ aggregation }: FederatedRoundSpec): boolean {
  return aggregation.strategy.type === 'FedBuff'
}

export const hasSurvey = (observed: Observation): boolean => buildSurveyPlan(observed).survey !== undefined

/** Omitted unless needed, so that the plan stays identical to that of older releases. */
function buildSurveyPlan({ model, campaign }: PlanSubject): Pick<TrainingPlan, 'survey'> {
  if (!isBuiltinSpec(campaign.spec)) return {}
  const { training, survey } = campaign.spec
  const shape = model?.survey ?? { columns: 0, classes: 0 }
  if (shape.columns === 0 && !shape.labels && (training.classWeights ?? 'Equal') === 'Equal') return {}
  return { survey: { minimumSamples: survey.minSamples, ...shape } }
}

function buildTrainingPlan(observed: PlanSubject, revision: number): TrainingPlan {
  const { spec } = observed.campaign
  const { optimizer, epochs, seed, schedule } = spec.training ?? DEFAULT_TRAINING
  const { upload, download } = spec.transfer
  const trainer = buildTrainerSettings(spec)
  const protection = resolveProtection(spec, revision)
  return {
    // A hub that does not know container trainers rejects the empty configuration.
    training: JSON.stringify(trainer ? {} : buildTrainingConfig(spec, revision)),
    local: {
      epochs,
      learningRate: optimizer.learningRate,
      seed,
      holdoutFraction: isTrainingSpec(spec) ? spec.evaluation.holdoutFraction : 1,
      holdoutSplit: SPLITS[spec.evaluation.split],
      evaluation: JSON.stringify(buildEvaluationSettings(observed)),
      ...(trainer && { trainer: JSON.stringify(trainer) }),
    },
    schedule: JSON.stringify({ ...flattenUnion(schedule), warmupRounds: schedule.warmupRounds }),
    strategy: JSON.stringify(flattenUnion(spec.aggregation.strategy)),
    transfer: JSON.stringify({
      upload: { ...upload, codec: flattenUnion(upload.codec) },
      download,
      protection,
    }),
    ...(spec.personalization && { personalization: JSON.stringify(flattenUnion(spec.personalization)) }),
    ...buildSurveyPlan(observed),
  }
}

/** Converts the spec to the compiler's training configuration, which has the same defaults. */
export function buildTrainingConfig(spec: FederatedRoundSpec, revision?: number): object {
  const training = spec.training ?? DEFAULT_TRAINING
  const { optimizer, batchSize, threads, gradientClipping, output, frozenParameters } = training
  const { classWeights = 'Equal' } = training
  const memoryLimit = parseQuantity(training.memoryLimit)
  return {
    loss: spec.training?.loss && flattenUnion(spec.training.loss),
    optimizer: flattenUnion(optimizer),
    batchSize,
    // Omitted for one thread, so that the plan stays identical to that of older releases.
    ...(threads > 1 && { threads }),
    objective: getLocalObjective(readStrategyConfiguration(flattenUnion(spec.aggregation.strategy))),
    ...(classWeights !== 'Equal' && { classWeights }),
    ...(gradientClipping && { gradientClipping }),
    ...(output !== undefined && { output }),
    ...(frozenParameters && { frozen: frozenParameters }),
    ...(training.adapters && { adapters: { ...training.adapters, seed: training.seed } }),
    ...(training.device && { device: training.device }),
    ...(memoryLimit !== undefined && { memoryLimitBytes: Math.max(1, Math.floor(memoryLimit)) }),
    ...buildDpSgdConfig(spec, revision),
  }
}

function buildDpSgdConfig(spec: FederatedRoundSpec, revision: number | undefined): object {
  const guarantee = resolveProtection(spec, revision)?.guarantee
  if (guarantee?.type !== 'Rows') return {}
  return { privacy: { clippingNorm: guarantee.maximumNorm, noiseMultiplier: guarantee.noiseMultiplier } }
}
