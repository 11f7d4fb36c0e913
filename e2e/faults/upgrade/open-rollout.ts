// A rollout that the last release starts, and that stays at its canary step while Helm upgrades and rolls back.
import { isDeepStrictEqual } from 'node:util'
import { run } from '#build/common/run.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'
import { findCondition } from '#crds/common/find-condition.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { deployModel, EXAMPLE, startRound } from '#e2e/product/campaign-namespace.ts'
import { getModel, waitForCompletion, waitForRollout } from '#e2e/product/campaign-status.ts'
import { edgeNodes } from '#e2e/product/install.ts'
import { servedVersions, waitForServed } from '#e2e/product/request-load.ts'

export const STAGED = { namespace: 'staged', name: EXAMPLE }

const TIMEOUT_MS = 15 * 60_000
// The first step soaks for longer than the suite runs.
const STEPS = [
  { nodes: 1, minReadySeconds: 7200 },
  { nodes: '100%', minReadySeconds: 0 },
]

/** What no upgrade may change. */
export interface RolloutSnapshot {
  readonly status: object
  readonly served: readonly number[]
}

export async function openRollout(cluster: Cluster): Promise<RolloutSnapshot> {
  await deployModel(cluster, STAGED.namespace)
  await waitForRollout(cluster, STAGED, TIMEOUT_MS, 'v1')
  const patch = `--patch=${JSON.stringify({ spec: { rollout: { steps: STEPS } } })}`
  await cluster.kubectl(['patch', 'edgemodel', STAGED.name, '-n', STAGED.namespace, '--type=merge', patch])
  const completion = { minUpdates: edgeNodes(cluster).length, deadlineSeconds: 900 }
  await startRound(cluster, STAGED.namespace, { rounds: 1, completion, training: { epochs: 1 } })
  await waitForCompletion(cluster, STAGED, TIMEOUT_MS)
  return waitFor({ what: 'one canary to serve version 2', timeoutMs: TIMEOUT_MS }, async () => {
    const snapshot = await takeSnapshot(cluster)
    return snapshot.served.filter((version) => version === 2).length === 1 ? snapshot : undefined
  })
}

/** Throws if the status names no canary, for example because the hub has not seen the canary's agent yet. */
async function takeSnapshot(cluster: Cluster): Promise<RolloutSnapshot> {
  const model = await getModel(cluster, STAGED)
  const { stableVersion, candidateVersion, step, stepNodes = [] } = model?.status?.rollout ?? {}
  if (!model || stepNodes.length === 0) throw new Error(JSON.stringify(model?.status?.rollout))
  const canaries = stepNodes.map(({ name }) => name)
  const ready = findCondition(model, 'Ready')?.status
  const status = { stableVersion, candidateVersion, step, canaries, ready }
  return { status, served: await servedVersions(cluster, STAGED) }
}

/** Returns the rollout's state if it differs from `before`, and otherwise an empty list. */
export async function findRolloutChanges(cluster: Cluster, before: RolloutSnapshot): Promise<string[]> {
  const now = await waitFor({ what: 'the state of the rollout', timeoutMs: TIMEOUT_MS }, () =>
    takeSnapshot(cluster),
  )
  return isDeepStrictEqual(now, before) ? [] : [JSON.stringify(now)]
}

/** Promotes or undoes the rollout, and waits until all nodes serve `version`. */
export async function steerRollout(
  cluster: Cluster,
  action: 'promote' | 'undo',
  version: number,
): Promise<void> {
  const flags = [`--namespace=${STAGED.namespace}`, `--kubeconfig=${cluster.kubeconfig}`]
  await run(process.execPath, [CLI_PROGRAM, 'rollout', action, STAGED.name, ...flags], {
    timeoutMs: TIMEOUT_MS,
  })
  await waitForServed(cluster, STAGED, version)
  await waitForRollout(cluster, STAGED, TIMEOUT_MS)
}
