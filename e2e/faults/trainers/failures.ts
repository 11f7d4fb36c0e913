// Scenarios in which a trainer fails. Each has at least two rounds; a trainer misbehaves only in the first.
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { deleteNamespace } from '#e2e/product/campaign-namespace.ts'
import { waitForRound } from '#e2e/product/campaign-status.ts'
import { edgeNodes } from '#e2e/product/install.ts'
import {
  DATA_FILE,
  MISSING_IMAGE,
  startTrainerCampaign,
  type TrainerCampaign,
} from '#e2e/product/trainer/campaign.ts'

export const FAULTY_NODE = 'edge-b2'
const PARTIAL_FILE = `${DATA_FILE}.partial`
const DEADLINE_SECONDS = 45
const EVALUATION_SECONDS = 10

export interface Failure {
  readonly name: string
  readonly campaign: Omit<TrainerCampaign, 'spec'>
  /** What the status must say about the faulty node. */
  readonly reason: RegExp
  /** Updates in each round; none if the campaign cannot train. */
  readonly updates: readonly number[]
}

const misbehave = (fault: string): Failure['campaign'] => ({
  config: { fault, faultyNode: FAULTY_NODE, faultyRound: '1' },
})

export const FAILURES: readonly Failure[] = [
  { name: 'out of memory', campaign: misbehave('memory'), reason: /^TrainerOutOfMemory$/, updates: [3, 4] },
  {
    name: 'rubbish result',
    campaign: misbehave('rubbish'),
    reason: /^TrainerResultInvalid$/,
    updates: [3, 4],
  },
  // The hang shows when the trainer does not come for round 2. The new pod trains round 3.
  { name: 'hang', campaign: misbehave('hang'), reason: /^TrainerHung$/, updates: [3, 3, 4] },
  {
    name: 'missing data file',
    campaign: { dataFile: PARTIAL_FILE },
    reason: /^TrainerNotStarted$/,
    updates: [3, 3],
  },
  {
    name: 'image that cannot be pulled',
    // The cluster has no registry to ask.
    campaign: { container: { image: MISSING_IMAGE, imagePullPolicy: 'Never' } },
    reason: /^TrainerNotStarted$/,
    updates: [],
  },
]

export interface FailureResult {
  readonly updates: number[]
  /** Each reason that the status gave for the faulty node, with its last message. */
  readonly reasons: Map<string, string>
  /** The longest time that a round lasted beyond its deadlines for training and evaluation. */
  readonly overrunSeconds: number
  /** The phase, with the reason if the campaign failed. */
  readonly outcome: string
}

export async function runFailure(
  cluster: Cluster,
  { name, campaign, updates }: Failure,
): Promise<FailureResult> {
  const ref = { namespace: `trainers-${name.replaceAll(' ', '-')}`, name: 'digits' }
  await deleteNamespace(cluster, ref.namespace)
  for (const node of edgeNodes(cluster).filter((each) => each !== FAULTY_NODE))
    await cluster.execOnNode(node, ['cp', DATA_FILE, PARTIAL_FILE])
  await startTrainerCampaign(cluster, ref, {
    ...campaign,
    // The pause keeps a round open for long enough to read the status.
    config: { ...campaign.config, pauseSeconds: '4' },
    spec: {
      rounds: Math.max(2, updates.length),
      startDeadlineSeconds: 60,
      completion: { minUpdates: 3, deadlineSeconds: DEADLINE_SECONDS, maxAttempts: 1 },
      evaluation: { deadlineSeconds: EVALUATION_SECONDS },
    },
  })
  const seen: FederatedRoundStatus[] = []
  const { status = {} } = await waitForRound(cluster, ref, {
    what: 'its end',
    timeoutMs: 10 * 60_000,
    onLook: (each) => seen.push(each),
    when: ({ phase }) => phase === 'Completed' || phase === 'Failed',
  })
  await deleteNamespace(cluster, ref.namespace)
  const entries = seen
    .flatMap(({ participants = [] }) => participants)
    .filter(({ node }) => node === FAULTY_NODE)
  const failed = status.conditions?.find((each) => each.type === 'Failed' && each.status === 'True')
  return {
    updates: (status.history ?? []).map((round) => round.updates).toReversed(),
    reasons: new Map(entries.map(({ reason, message }) => [reason, message])),
    overrunSeconds: measureOverrun(seen, status, failed?.lastTransitionTime),
    outcome: [status.phase, failed?.reason].join(' ').trim(),
  }
}

function measureOverrun(
  seen: FederatedRoundStatus[],
  { history = [] }: FederatedRoundStatus,
  failedAt = '',
): number {
  const overruns = seen.flatMap(({ round, roundDeadline }) => {
    if (roundDeadline === undefined) return []
    const end = history.find((each) => each.round === round)?.completedAt ?? failedAt
    return [(Date.parse(end) - Date.parse(roundDeadline)) / 1000 - EVALUATION_SECONDS]
  })
  return Math.max(0, ...overruns)
}
