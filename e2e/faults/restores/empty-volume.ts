// The hub loses its volume. One model has no rollout, one is pinned, and one is mid-rollout after a rejected version.
// Expected versions are listed in this order: the canary, edge-2, the node with the hold label.
import assert from 'node:assert/strict'
import { HOLD_LABEL } from '#crds/common/names.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { deployModel } from '#e2e/product/campaign-namespace.ts'
import { emptyHubVolume } from '#e2e/product/data-loss.ts'
import { servedVersions, withRequestLoad, waitForServed } from '#e2e/product/request-load.ts'
import {
  deployTrainedModel,
  train,
  waitForDataLostEvent,
  waitForRecovery,
} from '#e2e/product/restore-scenario.ts'
import {
  CANARY,
  getVersionDigest,
  HELD,
  modelRef,
  patchSpec,
  waitForReason,
  type Scenario,
} from './scenario.ts'

const PLAIN = modelRef('empty-plain')
const PINNED = modelRef('empty-pinned')
const STAGED = modelRef('empty-staged')
const MODELS = [PLAIN, PINNED, STAGED]

export const emptyVolume: Scenario = {
  name: 'empty volume',
  models: MODELS,
  run: async (cluster, log) => {
    await Promise.all([deployTrainedModel(cluster, PLAIN), setUpPinned(cluster), setUpStaged(cluster)])
    await cluster.kubectl(['label', 'node', HELD, `${HOLD_LABEL}=yes`])
    await patchSpec(cluster, PINNED, { rollout: { version: 3 } })
    await waitForServed(cluster, PINNED, [3, 3, 2])
    await withRequestLoad(cluster, MODELS, () => loseAndRecover(cluster), log)
  },
}

/** Sets up a model that is pinned to version 2. Versions 3 and 4 are published but not served. */
async function setUpPinned(cluster: Cluster): Promise<void> {
  await deployModel(cluster, PINNED.namespace)
  await waitForServed(cluster, PINNED, 1)
  await patchSpec(cluster, PINNED, { rollout: { version: 1 } })
  await train(cluster, PINNED, 'three-versions', 3)
  await patchSpec(cluster, PINNED, { rollout: { version: 2 } })
  await waitForServed(cluster, PINNED, 2)
}

/** Sets up a model whose version 2 is stable. Version 3 failed a gate, and version 4 is running on the canary. */
async function setUpStaged(cluster: Cluster): Promise<void> {
  await deployTrainedModel(cluster, STAGED)
  const steps = [
    { nodes: 1, nodeSelector: { matchLabels: { 'kubernetes.io/hostname': CANARY } }, minReadySeconds: 3600 },
    { nodes: '100%', minReadySeconds: 0 },
  ]
  const impossible = { metric: 'latencyP95Seconds', atMost: 0.000001 }
  await patchSpec(cluster, STAGED, { rollout: { steps, gates: [impossible] } })
  await train(cluster, STAGED, 'rejected')
  // The gate needs inference requests. They get a separate log, because this rollback is intended.
  await withRequestLoad(cluster, [STAGED], () => waitForReason(cluster, STAGED, 'RolledOut', 'RolledBack'))
  await patchSpec(cluster, STAGED, { rollout: { gates: null } })
  await train(cluster, STAGED, 'candidate')
  await waitForServed(cluster, STAGED, [4, 2, 2])
  await waitForReason(cluster, STAGED, 'RolledOut', 'Soaking')
}

async function loseAndRecover(cluster: Cluster): Promise<void> {
  const digest = await getVersionDigest(cluster, PLAIN, 2)
  await emptyHubVolume(cluster)

  await waitForRecovery(cluster, PLAIN, 'v2')
  assert.equal(await getVersionDigest(cluster, PLAIN, 2), digest)

  await waitForDataLostEvent(cluster, STAGED)
  const { rollout } = (await waitForReason(cluster, STAGED, 'RolledOut', 'Soaking')).status
  assert.partialDeepStrictEqual(rollout, { stableVersion: 2, candidateVersion: 4, refusedVersions: [3] })

  await waitForDataLostEvent(cluster, PINNED)
  const { status } = await waitForReason(cluster, PINNED, 'RolledOut', 'Pinned')
  assert.partialDeepStrictEqual(status, { history: { highestVersion: 4, lostVersions: [4] } })

  // No node stored version 4 of the pinned model, but that version number must not be reused.
  assert.equal((await train(cluster, PINNED, 'after')).status?.modelVersion, 'v5')
  assert.deepEqual(await servedVersions(cluster, PINNED), [3, 3, 2])
  assert.deepEqual(await servedVersions(cluster, STAGED), [4, 2, 2])

  // The hub can deliver the recovered files to nodes that never had them.
  await cluster.kubectl(['label', 'node', HELD, `${HOLD_LABEL}-`])
  await patchSpec(cluster, STAGED, { rollout: { version: 4 } })
  await waitForServed(cluster, PINNED, 3)
  await waitForServed(cluster, STAGED, 4)
}
