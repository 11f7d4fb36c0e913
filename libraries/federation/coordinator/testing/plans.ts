// Campaign plan fixtures, as the operator would send them.
import {
  HoldoutSplit,
  LateUpdates,
  type CampaignPlan,
  type TierNode,
  type TrainingPlan,
} from '#federation/wire/generated/tributary.ts'
import type { EvaluationSettings } from '#federation/metrics/settings.ts'
import type { TrainerSettingsInput } from '#federation/trainer/settings.ts'

export const CAMPAIGN = 'f0000000-0000-4000-8000-000000000001'
export const MODEL = 'e0000000-0000-4000-8000-000000000001'

const LOCAL = { epochs: 1, learningRate: 0.1, seed: 1, holdoutFraction: 0.2, holdoutSplit: HoldoutSplit.TAIL }
const ROUND_SETTINGS = { schedule: '{"type":"Constant"}', strategy: '{"type":"FedAvg"}', transfer: '{}' }

export function campaignPlan(changes: Partial<CampaignPlan> = {}): CampaignPlan {
  const training = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 8 }
  return {
    uid: CAMPAIGN,
    namespace: 'city',
    name: 'traffic-1',
    modelUid: MODEL,
    training: {
      training: JSON.stringify(training),
      local: { ...LOCAL },
      ...ROUND_SETTINGS,
    },
    participants: ['a', 'b'].map((node) => ({ node, pod: `pod-${node}` })),
    round: {
      round: 1,
      attempt: 1,
      participants: ['a', 'b'],
      minimumUpdates: 2,
      deadlineSeconds: 60,
      rounds: 3,
      population: 2,
    },
    finished: false,
    finishedReason: '',
    controllersStay: false,
    evaluationDeadlineSeconds: 60,
    tiers: [],
    lateUpdates: LateUpdates.DROP,
    ...changes,
  }
}

/** The training settings of a campaign with a container trainer. */
export function containerTraining(
  settings: Partial<TrainerSettingsInput> = {},
  {
    evaluation = { minimumSamples: 1 },
    ...changes
  }: Partial<TrainingPlan> & { evaluation?: EvaluationSettings } = {},
): TrainingPlan {
  const trainer = JSON.stringify({ version: 1, metrics: [{ name: 'loss', as: 'loss' }], ...settings })
  const local = { ...LOCAL, evaluation: JSON.stringify(evaluation), trainer }
  return { training: '{}', local, ...ROUND_SETTINGS, ...changes }
}

/** A zone whose edge controller is in its first epoch. */
export function tierNode(name: string, nodes: readonly string[]): TierNode {
  return {
    name,
    parent: '',
    node: nodes[0] ?? '',
    pod: `pod-of-${name}-1`,
    epoch: 1,
    nodes: [...nodes],
    minimumUpdates: 1,
    deadlineSeconds: 30,
    replacedWhenLost: true,
  }
}
