// The cluster is replaced. Only the backup and the agents' stores survive. One model has a version that is newer than
// the backup. A second model is not in the backup, so an administrator adopts its versions from the nodes.
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { parse, stringify } from 'yaml'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import type { Progress } from '#build/common/progress.ts'
import { run } from '#build/common/run.ts'
import { ARCHIVE, runSection, withBackup } from '#e2e/product/backup-page.ts'
import { EXAMPLE, deployModel } from '#e2e/product/campaign-namespace.ts'
import { waitForRollout } from '#e2e/product/campaign-status.ts'
import { copyDataToNodes } from '#e2e/product/example.ts'
import { restartEverything } from '#e2e/product/idle.ts'
import { CHART, cloudNode, edgeNodes, hubAddress, NAMESPACE } from '#e2e/product/install.ts'
import { withRequestLoad, waitForServed } from '#e2e/product/request-load.ts'
import {
  waitForCompletionReason,
  deployTrainedModel,
  TIMEOUT_MS,
  train,
} from '#e2e/product/restore-scenario.ts'
import { clusterDown, clusterUp, imagesUp } from '#e2e/product/up.ts'
import { CLUSTER, modelRef, waitForReason, type Scenario } from './scenario.ts'

const SAVED = modelRef('moved-saved')
const UNSAVED = modelRef('moved-unsaved')
const AGENT_STORE = '/var/lib/tributary'

export const newCluster: Scenario = {
  name: 'new cluster',
  models: [],
  downtime: 'no agent runs between the two clusters',
  run: async (old, log, progress) => {
    await deployTrainedModel(old, SAVED)
    await withBackup(old, async (backup) => {
      const [unsaved] = await Promise.all([
        deployTrainedModel(old, UNSAVED),
        train(old, SAVED, 'not-in-backup'),
      ])
      await waitForServed(old, SAVED, 3)
      // Use one log for both clusters, so that each node's responses are compared before and after the replacement.
      const stores = await withRequestLoad(old, [SAVED, UNSAVED], () => readAgentStores(old), log)
      const cluster = await replaceCluster(stores.result, backup, progress)
      await withRequestLoad(
        cluster,
        [SAVED, UNSAVED],
        () => restore(cluster, backup, unsaved.metadata.uid),
        log,
      )
    })
  },
}

async function restore(cluster: Cluster, backup: string, earlierUid: string): Promise<void> {
  await runSection(cluster, backup, 'Restore into a new cluster', { CHART })
  await waitForRollout(cluster, SAVED, TIMEOUT_MS, 'v3')
  assert.equal(await waitForCompletionReason(cluster, SAVED), 'Restored')

  await deployModel(cluster, UNSAVED.namespace)
  const { condition } = await waitForReason(cluster, UNSAVED, 'Stalled', 'AdoptionRequired')
  assert.ok(condition.message.includes(earlierUid), condition.message)
  const variables = { MODEL_NS: UNSAVED.namespace, MODEL: UNSAVED.name, EARLIER_UID: earlierUid }
  await runSection(cluster, backup, 'Adopt or discard earlier versions', variables)
  await waitForRollout(cluster, UNSAVED, TIMEOUT_MS, 'v2')

  await runSection(cluster, backup, 'Back up')
  await loseAndRestoreSecrets(cluster, backup)
  assert.equal((await train(cluster, SAVED, 'after')).status?.modelVersion, 'v4')
  await waitForServed(cluster, SAVED, 4)
  await waitForServed(cluster, UNSAVED, 2)
}

async function loseAndRestoreSecrets(cluster: Cluster, backup: string): Promise<void> {
  const scope = `--namespace=${NAMESPACE}`
  const readTrust = (): Promise<string> =>
    cluster.kubectl(['get', 'configmap', 'tributary-trust', scope, '--output=jsonpath={.data}'])
  const trust = await readTrust()
  await cluster.kubectl(['delete', 'secret', 'tributary-signing-key', 'tributary-hub-tls', scope])
  await restartEverything(cluster)
  assert.notEqual(await readTrust(), trust)
  await runSection(cluster, backup, 'Restore the Secrets')
  assert.equal(await readTrust(), trust)
}

/** Returns each edge node's store as a base64-encoded tar archive. */
async function readAgentStores(cluster: Cluster): Promise<Map<string, string>> {
  const stores = new Map<string, string>()
  for (const node of edgeNodes(cluster)) {
    const archive = ['sh', '-c', 'tar -cf - -C "$0" . | base64', AGENT_STORE]
    stores.set(node, await cluster.execOnNode(node, archive))
  }
  return stores
}

async function replaceCluster(
  stores: Map<string, string>,
  backup: string,
  progress: Progress,
): Promise<Cluster> {
  await clusterDown(progress, CLUSTER.name)
  const cluster = await clusterUp(progress, CLUSTER)
  await imagesUp(cluster, progress)
  await copyDataToNodes(cluster, EXAMPLE, 1)
  for (const [node, archive] of stores) {
    const file = path.join(backup, `${node}.tar`)
    await writeFile(file, archive, 'base64')
    await cluster.copyToNode(node, file, '/srv/store.tar')
    await cluster.execOnNode(node, [
      'sh',
      '-c',
      'mkdir -p "$0" && tar -xf /srv/store.tar -C "$0"',
      AGENT_STORE,
    ])
  }
  if (!cluster.provisionsVolumes) await createVolume(cluster)
  // Step 2 in docs/guides/backup.md. The new hub uses a PersistentVolumeClaim, so that both volume types are tested.
  await run('tar', ['-xf', ARCHIVE, 'values.yaml'], { cwd: backup })
  const file = path.join(backup, 'values.yaml')
  const values = parse(await readFile(file, 'utf8')) as { hub: object }
  const hub = { ...values.hub, address: hubAddress(cluster), persistence: { type: 'PersistentVolumeClaim' } }
  await writeFile(file, stringify({ ...values, hub }))
  return cluster
}

/** Mimics a formatted disk after the kubelet has applied `fsGroup`: owned by root, with a lost+found directory. */
async function createVolume(cluster: Cluster): Promise<void> {
  const directory = '/var/lib/hub-claim'
  const install = [
    'install',
    '--directory',
    '--group=65532',
    '--mode=2775',
    directory,
    `${directory}/lost+found`,
  ]
  await cluster.execOnNode(cloudNode(cluster), install)
  const spec = {
    capacity: { storage: '10Gi' },
    accessModes: ['ReadWriteOnce'],
    hostPath: { path: directory },
  }
  const volume = { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'hub' }, spec }
  await cluster.kubectl(['apply', '--filename=-'], { input: JSON.stringify(volume) })
}
