// Kills trainers, Tributary's containers and the hub during one campaign, then repeats its rounds without kills.
import { createHash } from 'node:crypto'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { deleteNamespace } from '#e2e/product/campaign-namespace.ts'
import { type Ref, waitForCompletion, waitForRollout, waitForRound } from '#e2e/product/campaign-status.ts'
import { edgeNodes } from '#e2e/product/install.ts'
import { readVersionOnNode, startTrainerCampaign } from '#e2e/product/trainer/campaign.ts'
import { type ContainerName, killAfterLog } from '#e2e/product/trainer/containers.ts'
import { auditLedger, MAX_ROUNDS } from '#e2e/product/trainer/ledger.ts'
import { Random } from '#training/random.ts'

const MINUTE = 60_000
const SEED = 38
/** Each of the four nodes and the hub has its own sequence of kills. The sequences run concurrently. */
const KILLS_PER_SEQUENCE = 20
/** The delays cover training; validation, outbox and upload; and the evaluation with its report. */
const MOMENTS = [
  { phase: 'train begins', maxDelayMs: 500 },
  { phase: 'train ends', maxDelayMs: 50 },
  { phase: 'train ends', maxDelayMs: 500 },
  { phase: 'evaluate begins', maxDelayMs: 100 },
]

export interface KillResult {
  readonly kills: ContainerName[]
  readonly rounds: number
  readonly ledgerErrors: string[]
  readonly digest: string
  readonly baselineDigest: string
}

export async function runWithKills(cluster: Cluster, log: (line: string) => void): Promise<KillResult> {
  const nodes = edgeNodes(cluster)
  const ref = { namespace: 'trainers-kills', name: 'digits' }
  await start(cluster, ref, MAX_ROUNDS, '0.4')
  const sequences = [...nodes, 'hub'].map((target, index) =>
    killRepeatedly(cluster, { namespace: ref.namespace, target, random: new Random(SEED, index), log }),
  )
  const kills = (await Promise.all(sequences)).flat()
  const { status } = await finish(cluster, ref)
  const rounds = status?.round ?? 0
  const model = await collectModel(cluster, ref)
  const calm = { ...ref, namespace: 'trainers-calm' }
  await start(cluster, calm, rounds, '0')
  await waitForCompletion(cluster, calm, 30 * MINUTE)
  const baseline = await collectModel(cluster, calm)
  const [digest = '', baselineDigest = ''] = [model, baseline].map((file) =>
    createHash('sha256').update(file).digest('hex'),
  )
  return { kills, rounds, ledgerErrors: auditLedger(model, { nodes, rounds }), digest, baselineDigest }
}

/** The quorum is below the number of nodes, so a lost update is not hidden by a second attempt. */
async function start(cluster: Cluster, ref: Ref, rounds: number, pauseSeconds: string): Promise<void> {
  await deleteNamespace(cluster, ref.namespace)
  const completion = { minUpdates: 1, deadlineSeconds: 300 }
  await startTrainerCampaign(cluster, ref, { spec: { rounds, completion }, config: { pauseSeconds } })
  await waitForRound(cluster, ref, {
    what: 'the first round',
    timeoutMs: 10 * MINUTE,
    when: ({ round = 0 }) => round > 0,
  })
}

interface Sequence {
  readonly namespace: string
  /** A node's name, or "hub". */
  readonly target: string
  readonly random: Random
  readonly log: (line: string) => void
}

async function killRepeatedly(
  cluster: Cluster,
  { namespace, target, random, log }: Sequence,
): Promise<ContainerName[]> {
  const pick = <T>(choices: readonly T[]): T => choices[random.below(choices.length)] as T
  const kills: ContainerName[] = []
  let lastRound = 0
  while (kills.length < KILLS_PER_SEQUENCE) {
    const inPod = kills.length % 2 === 0 ? 'trainer' : 'train'
    const [container, node] =
      target === 'hub' ? (['hub', pick(edgeNodes(cluster))] as const) : ([inPod, target] as const)
    const { phase, maxDelayMs } = pick(MOMENTS)
    const delayMs = random.below(maxDelayMs)
    // Three restarts in one task fail a node's round by design, so a trainer is killed once per round at most.
    const round = container === 'trainer' ? listLaterRounds(lastRound) : '[0-9]+'
    const after = `round ${round} ${phase}`
    const trigger = await killAfterLog(cluster, { namespace, node, container, after, lines: 'new', delayMs })
    if (container === 'trainer') lastRound = Number(trigger.split(' ')[1])
    kills.push(container)
    log(`killed ${container} ${delayMs} ms after "${trigger}" on ${node}`)
  }
  return kills
}

function listLaterRounds(round: number): string {
  return `(${Array.from({ length: MAX_ROUNDS - round }, (_, index) => round + index + 1).join('|')})`
}

/** Makes the open round the last one. */
async function finish(cluster: Cluster, ref: Ref): Promise<{ status?: FederatedRoundStatus }> {
  const patch = ['--type=merge', '--patch={"spec":{"rounds":1}}']
  await cluster.kubectl(['patch', 'federatedround', ref.name, `--namespace=${ref.namespace}`, ...patch])
  return await waitForCompletion(cluster, ref, 10 * MINUTE)
}

/** Returns the published file, and deletes the namespace. */
async function collectModel(cluster: Cluster, ref: Ref): Promise<Buffer> {
  await waitForRollout(cluster, ref, 5 * MINUTE, 'v2')
  const model = await readVersionOnNode(cluster, edgeNodes(cluster)[0] ?? '', ref)
  await deleteNamespace(cluster, ref.namespace)
  return model
}
