// An EdgeModel is lost while the hub is stuck recovering another model. Nodes must keep the orphaned model during the
// recovery, and remove it after the grace period. Restoring the EdgeModel must bring the model back.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { runSection, withBackup } from '#e2e/product/backup-page.ts'
import { deployModel } from '#e2e/product/campaign-namespace.ts'
import { waitForRollout } from '#e2e/product/campaign-status.ts'
import { CHART, installRelease } from '#e2e/product/install.ts'
import { loseObjects } from '#e2e/product/data-loss.ts'
import { servedVersions, withRequestLoad, waitForServed } from '#e2e/product/request-load.ts'
import { deployTrainedModel, TIMEOUT_MS, train } from '#e2e/product/restore-scenario.ts'
import { modelRef, patchSpec, waitForReason, type Scenario } from './scenario.ts'

const ORPHAN = modelRef('missing-object')
const UNSERVED = modelRef('missing-version')
const GRACE_SECONDS = 20

export const missingObject: Scenario = {
  name: 'model without an object',
  models: [ORPHAN, UNSERVED],
  downtime: 'nodes unload the model until its object is restored',
  run: async (cluster, log) => {
    await installRelease(cluster, { chart: CHART, hubValues: { orphanGraceSeconds: GRACE_SECONDS } })
    await deployModel(cluster, UNSERVED.namespace)
    await patchSpec(cluster, UNSERVED, { serving: null })
    await deployTrainedModel(cluster, ORPHAN)
    const loseAndRestore = async (backup: string): Promise<void> => {
      await loseUnservedVersion(cluster, backup)
      await loseObjects(cluster, ORPHAN.namespace)
      await sleep(3 * GRACE_SECONDS * 1000)
      assert.equal(log.counts.failed, 0, 'the model was removed from the nodes during a recovery')
      assert.deepEqual(await servedVersions(cluster, ORPHAN), [2, 2, 2])

      const variables = { MODEL_NS: UNSERVED.namespace, MODEL: UNSERVED.name, VERSION: '2' }
      await runSection(cluster, backup, 'Skip lost versions', variables)
      await waitForRollout(cluster, UNSERVED, TIMEOUT_MS, 'v1')
      await waitForServed(cluster, ORPHAN, 0)

      await runSection(cluster, backup, 'Restore the objects')
      await waitForServed(cluster, ORPHAN, 2)
    }
    await withRequestLoad(cluster, [ORPHAN], () => withBackup(cluster, loseAndRestore), log)
    await installRelease(cluster, { chart: CHART })
  },
}

async function loseUnservedVersion(cluster: Cluster, backup: string): Promise<void> {
  await train(cluster, UNSERVED, 'not-in-backup')
  await waitForRollout(cluster, UNSERVED, TIMEOUT_MS, 'v2')
  await runSection(cluster, backup, 'Restore the volume')
  const { status, condition } = await waitForReason(cluster, UNSERVED, 'Stalled', 'HubDataLost')
  assert.equal(condition.status, 'True')
  assert.equal(status.phase, 'Recovering')
}
