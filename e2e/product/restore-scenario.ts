// Restore scenario: a short version of `make faults T=e2e/faults/restores`. That suite reuses these steps.
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { runSection, withBackup } from './backup-page.ts'
import { EXAMPLE, deployModel, withSpec } from './campaign-namespace.ts'
import {
  waitForCompletion,
  waitForRollout,
  type ModelObject,
  type Ref,
  type RoundObject,
} from './campaign-status.ts'
import { applyManifests } from './example.ts'
import { listObjects } from './install.ts'
import { emptyHubVolume, loseObjects } from './data-loss.ts'
import { withRequestLoad, waitForServed } from './request-load.ts'
import type { ResponseCounts } from './response-log.ts'

export const TIMEOUT_MS = 5 * 60_000
export const FIRST_CAMPAIGN = 'first'

interface RestoreResult {
  trained: ModelObject
  /** The model after recovery from an emptied volume. */
  recovered: ModelObject
  /** The model after the volume and objects were restored from the backup. */
  restored: ModelObject
  campaignReason: string | undefined
  requests: ResponseCounts
}

export async function loseVolumeThenObjects(cluster: Cluster, ref: Ref): Promise<RestoreResult> {
  const trained = await deployTrainedModel(cluster, ref)
  const { result, requests } = await withRequestLoad(cluster, [ref], () =>
    withBackup(cluster, async (backup) => {
      await emptyHubVolume(cluster)
      const recovered = await waitForRecovery(cluster, ref, 'v2')
      await loseObjects(cluster, ref.namespace)
      await runSection(cluster, backup, 'Restore')
      const restored = await waitForRollout(cluster, ref, TIMEOUT_MS, 'v2')
      return { recovered, restored, campaignReason: await waitForCompletionReason(cluster, ref) }
    }),
  )
  return { trained, ...result, requests }
}

/** Deploys and trains the digits model, and waits until every node serves version 2. */
export async function deployTrainedModel(cluster: Cluster, ref: Ref): Promise<ModelObject> {
  await deployModel(cluster, ref.namespace)
  await train(cluster, ref, FIRST_CAMPAIGN)
  await waitForServed(cluster, ref, 2)
  return waitForRollout(cluster, ref, TIMEOUT_MS, 'v2')
}

/** Runs a minimal campaign. Each round publishes a version. */
export async function train(
  cluster: Cluster,
  { namespace }: Ref,
  name: string,
  rounds = 1,
): Promise<RoundObject> {
  const spec = {
    rounds,
    publish: 'EveryRound',
    participants: { profiles: [EXAMPLE], perRound: 1 },
    completion: { minUpdates: 1 },
    training: { epochs: 1 },
  }
  await applyManifests(cluster, EXAMPLE, namespace, {
    files: ['federated-round'],
    change: (round) => ({ ...withSpec(round, spec), metadata: { name } }),
  })
  return waitForCompletion(cluster, { namespace, name }, TIMEOUT_MS)
}

/** Waits for the first campaign to complete and returns the reason of its Complete condition. */
export async function waitForCompletionReason(
  cluster: Cluster,
  { namespace }: Ref,
): Promise<string | undefined> {
  const { status } = await waitForCompletion(cluster, { namespace, name: FIRST_CAMPAIGN }, TIMEOUT_MS)
  return status?.conditions?.find(({ type }) => type === 'Complete')?.reason
}

/** Waits for the event instead of the status, because a recovery can finish between two polls. */
export async function waitForDataLostEvent(cluster: Cluster, { namespace }: Ref): Promise<void> {
  const selector = '--field-selector=type=Warning,reason=HubDataLost,involvedObject.kind=EdgeModel'
  await waitFor(
    { what: `a HubDataLost event in ${namespace}`, timeoutMs: TIMEOUT_MS, intervalMs: 1000 },
    async () => (await listObjects(cluster, 'events', `--namespace=${namespace}`, selector)).at(0),
  )
}

export async function waitForRecovery(cluster: Cluster, ref: Ref, version: string): Promise<ModelObject> {
  await waitForDataLostEvent(cluster, ref)
  return waitForRollout(cluster, ref, TIMEOUT_MS, version)
}
