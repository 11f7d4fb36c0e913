// Restores the objects with new UIDs and no status, then deliberately deletes and recreates them.
import assert from 'node:assert/strict'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { runSection, withBackup } from '#e2e/product/backup-page.ts'
import { deployModel } from '#e2e/product/campaign-namespace.ts'
import { waitForRollout } from '#e2e/product/campaign-status.ts'
import { loseObjects } from '#e2e/product/data-loss.ts'
import { withRequestLoad, waitForServed } from '#e2e/product/request-load.ts'
import {
  waitForCompletionReason,
  FIRST_CAMPAIGN,
  deployTrainedModel,
  TIMEOUT_MS,
  train,
} from '#e2e/product/restore-scenario.ts'
import { modelRef, type Scenario } from './scenario.ts'

const MODEL = modelRef('new-uids')

export const newUids: Scenario = {
  name: 'objects with new UIDs',
  models: [MODEL],
  run: async (cluster, log) => {
    const before = await deployTrainedModel(cluster, MODEL)
    const restoreAndTrain = async (backup: string): Promise<void> => {
      const records = await readRecords(cluster)
      assert.partialDeepStrictEqual(records, [{ outcome: 'Completed' }])
      await loseObjects(cluster, MODEL.namespace)
      await runSection(cluster, backup, 'Restore the objects')
      const after = await waitForRollout(cluster, MODEL, TIMEOUT_MS, 'v2')
      assert.notEqual(after.metadata.uid, before.metadata.uid)
      assert.partialDeepStrictEqual(after.status, { history: { uid: before.metadata.uid } })
      assert.equal(await waitForCompletionReason(cluster, MODEL), 'Restored')
      assert.deepEqual(await readRecords(cluster), records)

      // If the completed campaign had trained again, it would already have published version 3.
      const { status } = await train(cluster, MODEL, 'after')
      assert.partialDeepStrictEqual(status, { baseVersion: 2, modelVersion: 'v3' })
      await waitForServed(cluster, MODEL, 3)
    }
    await withRequestLoad(cluster, [MODEL], () => withBackup(cluster, restoreAndTrain), log)
    await deleteAndCreateAgain(cluster)
  },
}

async function readRecords(cluster: Cluster): Promise<unknown[]> {
  const list = await cluster.kubectl([
    'get',
    'campaignrecords',
    `--namespace=${MODEL.namespace}`,
    '--output=json',
  ])
  return (JSON.parse(list) as { items: { spec: unknown }[] }).items.map(({ spec }) => spec)
}

async function deleteAndCreateAgain(cluster: Cluster): Promise<void> {
  await cluster.kubectl(['delete', 'federatedrounds,edgemodels', '--all', `--namespace=${MODEL.namespace}`])
  await waitForServed(cluster, MODEL, 0)

  await deployModel(cluster, MODEL.namespace)
  await waitForServed(cluster, MODEL, 1)
  const { status } = await train(cluster, MODEL, FIRST_CAMPAIGN)
  assert.partialDeepStrictEqual(status, { baseVersion: 1, modelVersion: 'v2' })
  assert.equal(await waitForCompletionReason(cluster, MODEL), 'RoundsDone')
}
