// The campaign for cross-release tests. It has two zones, plus two nodes that connect directly to the hub. It uses
// every kind of state that outlives a round: strategy state, error-feedback residuals and local parameters.
import { HoldoutSplit, LateUpdates, type CampaignPlan } from '#federation/wire/generated/tributary.ts'
import { tierNode } from '#federation/coordinator/testing/plans.ts'

export const CAMPAIGN = 'f0000000-0000-4000-8000-00000000000c'
export const MODEL = 'e0000000-0000-4000-8000-00000000000c'
export const ZONES = { east: ['edge-a', 'edge-b'], west: ['edge-c', 'edge-d'] } as const
export type ZoneName = keyof typeof ZONES
export const NODES = [...ZONES.east, ...ZONES.west, 'edge-e', 'edge-f'] as const
export type NodeName = (typeof NODES)[number]

/** The round during which the recording was taken. */
export const OPEN_ROUND = 3
/** Nodes that have finished training for OPEN_ROUND but not uploaded their update. */
export const WITH_FINISHED_UPDATE: readonly NodeName[] = ['edge-d', 'edge-f']

const ROWS = 24
const DAY_SECONDS = 24 * 3600

const TRAINING = {
  training: { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 8 },
  strategy: { type: 'FedAdam' },
  transfer: {
    upload: { codec: { type: 'TopK', fraction: 0.2 }, errorFeedback: true },
    download: { type: 'Int8' },
  },
  personalization: { type: 'LocalParameters', names: ['2.bias'] },
  schedule: { type: 'Constant' },
}

export const zonePod = (zone: ZoneName): string => `pod-of-${zone}-1`
export const nodePod = (node: string): string => `pod-${node}`

/** Shortens the evaluation deadline so that the hub does not wait for absent nodes. */
export const WITHOUT_EVALUATION: Partial<CampaignPlan> = { evaluationDeadlineSeconds: 1 }

/** @param round the round to run, or undefined between rounds */
export function buildPlan(
  round: number | undefined,
  participants: readonly NodeName[] = NODES,
  changes: Partial<CampaignPlan> = {},
): CampaignPlan {
  const { training, strategy, transfer, personalization, schedule } = TRAINING
  const size = participants.length
  return {
    uid: CAMPAIGN,
    namespace: 'city',
    name: 'traffic-1',
    modelUid: MODEL,
    training: {
      training: JSON.stringify(training),
      local: {
        epochs: 2,
        learningRate: 0.05,
        seed: 7,
        holdoutFraction: 0.25,
        holdoutSplit: HoldoutSplit.TAIL,
      },
      schedule: JSON.stringify(schedule),
      strategy: JSON.stringify(strategy),
      transfer: JSON.stringify(transfer),
      personalization: JSON.stringify(personalization),
    },
    participants: NODES.map((node) => ({ node, pod: nodePod(node) })),
    round:
      round === undefined
        ? undefined
        : {
            round,
            attempt: 1,
            participants: [...participants],
            minimumUpdates: size,
            deadlineSeconds: DAY_SECONDS,
            rounds: 10,
            population: NODES.length,
          },
    finished: false,
    finishedReason: '',
    controllersStay: false,
    evaluationDeadlineSeconds: DAY_SECONDS,
    tiers: Object.entries(ZONES).map(([zone, nodes]) => ({
      ...tierNode(zone, nodes),
      minimumUpdates: nodes.length,
      deadlineSeconds: DAY_SECONDS,
    })),
    lateUpdates: LateUpdates.DROP,
    ...changes,
  }
}

/** Generates a node's CSV data. Each node's labels are a different function of the same four features. */
export function generateSamples(node: string): string {
  const index = NODES.indexOf(node as NodeName)
  const lines = ['first,target,second,third,other,fourth']
  for (let row = 0; row < ROWS + index; row++) {
    const [a, b, c, d] = [row % 3, row % 5, row % 7, (row + index) % 2].map((value) => value / 10)
    lines.push([a, a! - b!, b, c, c! * 0.5 + index, d].join(','))
  }
  return lines.join('\n')
}
