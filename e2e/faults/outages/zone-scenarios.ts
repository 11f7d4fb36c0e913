// Scenarios in which a controller's node or a zone's uplink fails. main.ts checks the results.
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { fetchOnNode } from '#e2e/cluster/fetch-on-node.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { startCampaign } from '#e2e/product/campaign-namespace.ts'
import {
  getRound,
  waitForCompletion,
  waitForRollout,
  waitForRound,
  type Ref,
} from '#e2e/product/campaign-status.ts'
import { listObjects } from '#e2e/product/install.ts'
import { getZoneNodes, withZonePartition } from './zone-partition.ts'

const MINUTE = 60_000

/** Uses a short evaluation deadline, because unreachable nodes never evaluate. */
const EVALUATION = { holdoutFraction: 0.2, split: 'Random', deadlineSeconds: 15 }

type ZoneStatus = NonNullable<FederatedRoundStatus['tiers']>[number]
type RoundSummary = NonNullable<FederatedRoundStatus['history']>[number]

export interface ControllerLossResult {
  before: ZoneStatus
  after: ZoneStatus
  /** The first round that ended without the lost node. */
  without: RoundSummary
  /** Whether the lost node's agent reported ready during the outage. */
  serving: boolean
  /** The first round in which the node participated again. */
  again: RoundSummary
  /** The largest number of updates that any round received beyond its expected count. */
  surplus: number
  /** Output of `kubectl describe` after the node returned. */
  described: string
}

/** Disconnects the node of a zone's controller mid-round, then reconnects it. */
export async function loseControllerNode(
  cluster: Cluster,
  ref: Ref,
  zone: string,
): Promise<ControllerLossResult> {
  let surplus = 0
  const onLook = ({ updates }: FederatedRoundStatus): void => {
    surplus = Math.max(surplus, (updates?.received ?? 0) - (updates?.wanted ?? 0))
  }
  await startCampaign(cluster, ref.namespace, {
    rounds: 200,
    completion: { minUpdates: 3, deadlineSeconds: 90 },
    training: { epochs: 8 },
    evaluation: EVALUATION,
    hierarchy: { type: 'Zones', zones: { deadlineSeconds: 60, controller: { lostAfterSeconds: 5 } } },
  })
  const begun = await waitForRound(cluster, ref, {
    what: 'a round with all nodes and connected controllers',
    timeoutMs: 5 * MINUTE,
    onLook,
    when: (status) => hasAllUpdates(status) && (status.tiers ?? []).every(isConnected) && isTraining(status),
  })
  const before = getZoneStatus(begun.status, zone)
  await cluster.disconnectNode(before.node)
  let without: RoundSummary | undefined
  let after: ZoneStatus
  let serving: boolean
  try {
    const short = await waitForRound(cluster, ref, {
      what: `a round without ${before.node}`,
      timeoutMs: 6 * MINUTE,
      onLook,
      when: ({ history, tiers }) =>
        history?.[0]?.updates === 3 &&
        (tiers ?? []).some((tier) => tier.zone === zone && tier.epoch > before.epoch && isConnected(tier)),
    })
    without = short.status?.history?.[0]
    after = getZoneStatus(short.status, zone)
    await waitForRound(cluster, ref, {
      what: `${before.node} to be reported unreachable`,
      timeoutMs: 3 * MINUTE,
      onLook,
      when: ({ participants }) =>
        participants?.some(({ node, reason }) => node === before.node && reason === 'NodeUnreachable') ??
        false,
    })
    serving =
      (await fetchOnNode(cluster, before.node, 'http://127.0.0.1:8000/v2/health/ready')).status === 200
  } finally {
    await cluster.reconnectNode(before.node)
  }
  const whole = await waitForRound(cluster, ref, {
    what: `${before.node} to participate again`,
    timeoutMs: 5 * MINUTE,
    onLook,
    when: hasAllUpdates,
  })
  await waitFor({ what: `pod ${before.pod} to be deleted`, timeoutMs: 2 * MINUTE }, async () =>
    (await listPodNames(cluster, ref.namespace)).includes(before.pod) ? undefined : true,
  )
  const described = await cluster.kubectl(['describe', 'federatedround', ref.name, '-n', ref.namespace])
  await finishCampaign(cluster, ref)
  const again = whole.status?.history?.[0]
  if (!without || !again) throw new Error('an expected round is missing from the history')
  return { before, after, without, serving, again, surplus, described }
}

export interface ZonePartitionResult {
  /** The round that ran during the partition. */
  missed: RoundSummary
  /** Counts of late updates, from the first round that has any. On slow machines, later rounds may have more. */
  late: { counted: number; dropped: number }
  /** The number of readiness probes sent to the zone's agents during the partition, and the probes that failed. */
  served: { asked: number; failures: string[] }
}

/** Partitions a zone from the start of a round until that round ends. Late updates are carried over. */
export async function partitionZone(cluster: Cluster, ref: Ref, zone: string): Promise<ZonePartitionResult> {
  await startCampaign(cluster, ref.namespace, {
    rounds: 200,
    lateUpdates: 'Carry',
    completion: { minUpdates: 2, deadlineSeconds: 60 },
    // Training must last long enough to be interrupted, but the other zone must still meet the deadline.
    training: { epochs: 16 },
    evaluation: EVALUATION,
    hierarchy: {
      type: 'Zones',
      zones: { minUpdates: '100%', deadlineSeconds: 50, controller: { lostAfterSeconds: 900 } },
    },
  })
  await waitForRollout(cluster, ref, 3 * MINUTE, 'v1')
  const begun = await waitForRound(cluster, ref, {
    what: 'a new round with connected controllers',
    timeoutMs: 5 * MINUTE,
    when: (status) =>
      hasAllUpdates(status) &&
      (status.tiers ?? []).every(isConnected) &&
      isTraining(status) &&
      receivedNothing(status),
  })
  const round = begun.status?.round ?? 0
  const served = { asked: 0, failures: [] as string[] }
  const missed = await withZonePartition(cluster, zone, async () =>
    waitFor({ what: `round ${round} to finish`, timeoutMs: 5 * MINUTE, intervalMs: 1_000 }, async () => {
      for (const node of getZoneNodes(cluster, zone)) {
        served.asked += 1
        const answer = await probeModel(cluster, node, ref)
        if (answer !== '200') served.failures.push(`${node}: ${answer}`)
      }
      return (await getRound(cluster, ref))?.status?.history?.find((done) => done.round === round)
    }),
  )
  const isLate = (done: RoundSummary): boolean => done.round > round && done.late !== undefined
  const back = await waitForRound(cluster, ref, {
    what: 'late updates to be counted',
    timeoutMs: 5 * MINUTE,
    when: ({ history }) => history?.some(isLate) ?? false,
  })
  const late = back.status?.history?.findLast(isLate)?.late ?? { counted: 0, dropped: 0 }
  await finishCampaign(cluster, ref)
  return { missed, late, served }
}

/** Probes the model's readiness endpoint from the node itself. Returns the status code or the error. */
async function probeModel(cluster: Cluster, node: string, ref: Ref): Promise<string> {
  const url = `http://127.0.0.1:8000/v2/models/${ref.namespace}.${ref.name}/ready`
  return fetchOnNode(cluster, node, url).then(({ status }) => String(status), String)
}

/** Makes the open round the last one, then waits for the rollout and for all pods to be deleted. */
async function finishCampaign(cluster: Cluster, ref: Ref): Promise<void> {
  const patch = ['--type=merge', '--patch={"spec":{"rounds":1}}']
  await cluster.kubectl(['patch', 'federatedround', ref.name, `--namespace=${ref.namespace}`, ...patch])
  await waitForCompletion(cluster, ref, 5 * MINUTE)
  await waitForRollout(cluster, ref, 3 * MINUTE, 'v2')
  await waitFor({ what: 'all pods of the campaign to be deleted', timeoutMs: 2 * MINUTE }, async () => {
    const left = await listPodNames(cluster, ref.namespace)
    if (left.length > 0) throw new Error(`remaining pods: ${left.join(', ')}`)
    return true
  })
}

async function listPodNames(cluster: Cluster, namespace: string): Promise<string[]> {
  const pods = await listObjects<{ metadata: { name: string } }>(cluster, 'pods', `--namespace=${namespace}`)
  return pods.map(({ metadata }) => metadata.name)
}

function getZoneStatus(status: FederatedRoundStatus | undefined, zone: string): ZoneStatus {
  const found = status?.tiers?.find((tier) => tier.zone === zone)
  if (!found) throw new Error(`zone ${zone} is missing from the status`)
  return found
}

const isConnected = ({ state }: ZoneStatus): boolean => ['Connected', 'Delivered'].includes(state)
const isTraining = ({ phase }: FederatedRoundStatus): boolean => phase === 'Training'
const receivedNothing = ({ updates, tiers }: FederatedRoundStatus): boolean =>
  updates?.received === 0 && (tiers ?? []).every(({ received }) => received === 0)
const hasAllUpdates = ({ history }: FederatedRoundStatus): boolean => history?.[0]?.updates === 4
