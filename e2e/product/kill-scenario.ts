// Runs a campaign with and without random kills. Every node must take part, so the models must be identical.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { Random } from '#training/random.ts'
import { deleteNamespace, EXAMPLE, startCampaign } from './campaign-namespace.ts'
import { getModel, getRound, waitForCompletion, waitForRollout } from './campaign-status.ts'
import { killContainer, COMPONENTS } from './kill-container.ts'
import { edgeNodes, listObjects } from './install.ts'

const MINUTE = 60_000

export interface Outcome {
  /** Digest of the published model. */
  digest: string
  killed: string[]
}

export async function runBaseline(cluster: Cluster, namespace: string): Promise<Outcome> {
  await startFresh(cluster, namespace)
  return finishCampaign(cluster, namespace, [])
}

/** @param chaos the number of kills, and the seed that selects their targets and timing */
export async function runWithKills(
  cluster: Cluster,
  namespace: string,
  chaos: { seed: number; kills: number },
): Promise<Outcome> {
  const random = new Random(chaos.seed, KILL_STREAM)
  await startFresh(cluster, namespace)
  const killed: string[] = []
  for (let index = 0; index < chaos.kills; index++) {
    await sleep(500 + uniform(random) * 7_500)
    const part = COMPONENTS[Math.floor(uniform(random) * COMPONENTS.length)]
    const name = part && (await killContainer(cluster, part, namespace, uniform(random)))
    if (name) killed.push(name)
    if ((await getRound(cluster, { namespace, name: EXAMPLE }))?.status?.phase === 'Completed') break
  }
  return finishCampaign(cluster, namespace, killed)
}

const KILL_STREAM = 4711

/** Returns FederatedRound fields that make a campaign deterministic by waiting for every update. */
export function deterministicSpec(cluster: Cluster): Record<string, unknown> {
  const all = edgeNodes(cluster).length
  return { rounds: 4, completion: { minUpdates: all, deadlineSeconds: 240, maxAttempts: 10 } }
}

async function startFresh(cluster: Cluster, namespace: string): Promise<void> {
  await deleteNamespace(cluster, namespace)
  await startCampaign(cluster, namespace, deterministicSpec(cluster))
}

async function finishCampaign(cluster: Cluster, namespace: string, killed: string[]): Promise<Outcome> {
  const ref = { namespace, name: EXAMPLE }
  await waitForCompletion(cluster, ref, 15 * MINUTE)
  await waitForRollout(cluster, ref, 5 * MINUTE, 'v2')
  const digest = (await getModel(cluster, ref))?.status?.versions?.[0]?.digest
  if (digest === undefined) throw new Error(`${namespace}: no version was published`)
  await cluster.kubectl(['delete', 'federatedround', EXAMPLE, `--namespace=${namespace}`, '--timeout=60s'])
  const orphans = await listObjects<{ metadata: { name: string; deletionTimestamp?: string } }>(
    cluster,
    'pods',
    `--namespace=${namespace}`,
  )
  const left = orphans
    .filter((pod) => pod.metadata.deletionTimestamp === undefined)
    .map((pod) => pod.metadata.name)
  if (left.length > 0) throw new Error(`${namespace}: pods were left behind: ${left.join(', ')}`)
  await deleteNamespace(cluster, namespace)
  return { digest, killed }
}

/** Returns a number in [0, 1), in steps of 0.001. */
function uniform(random: Random): number {
  return random.below(1000) / 1000
}
