// Restores a hub backup that lacks the three newest versions. Two survive on the nodes; the third is lost.
import assert from 'node:assert/strict'
import { runSection, withBackup } from '#e2e/product/backup-page.ts'
import { waitForRollout } from '#e2e/product/campaign-status.ts'
import { withRequestLoad, waitForServed } from '#e2e/product/request-load.ts'
import { deployTrainedModel, TIMEOUT_MS, train, waitForRecovery } from '#e2e/product/restore-scenario.ts'
import { getVersionDigest, modelRef, type Scenario } from './scenario.ts'

const MODEL = modelRef('older-backup')

export const olderBackup: Scenario = {
  name: 'older backup',
  models: [MODEL],
  run: async (cluster, log) => {
    await deployTrainedModel(cluster, MODEL)
    const restoreAndTrain = async (backup: string): Promise<void> => {
      await train(cluster, MODEL, 'not-in-backup', 3)
      await waitForRollout(cluster, MODEL, TIMEOUT_MS, 'v5')
      const digest = await getVersionDigest(cluster, MODEL, 5)

      await runSection(cluster, backup, 'Restore the volume')
      await waitForRecovery(cluster, MODEL, 'v5')
      assert.equal(await getVersionDigest(cluster, MODEL, 5), digest)

      const { status } = await train(cluster, MODEL, 'after')
      assert.partialDeepStrictEqual(status, { baseVersion: 5, modelVersion: 'v6' })
      await waitForServed(cluster, MODEL, 6)
    }
    await withRequestLoad(cluster, [MODEL], () => withBackup(cluster, restoreAndTrain), log)
  },
}
