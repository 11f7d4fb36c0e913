/*
 * `make faults T=e2e/faults/moves`: follows docs/guides/backup.md while agents answer inference requests. It moves the
 * hub three times: to another storage class, to another node during a campaign, and off a lost node. It also takes
 * twenty backups of a running campaign, and checks that each can be restored.
 */
import assert from 'node:assert/strict'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { step } from '#build/common/progress.ts'
import { run } from '#build/common/run.ts'
import { row } from '#build/report/rows.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { runSection } from '#e2e/product/backup-page.ts'
import { deployModel, EXAMPLE, startRound } from '#e2e/product/campaign-namespace.ts'
import { waitForCompletion, waitForRound } from '#e2e/product/campaign-status.ts'
import { CHART, installRelease, listObjects, NAMESPACE } from '#e2e/product/install.ts'
import { waitForServed, withRequestLoad } from '#e2e/product/request-load.ts'
import { TIMEOUT_MS, train } from '#e2e/product/restore-scenario.ts'
import { imagesUp } from '#e2e/product/up.ts'
import type { Pod } from '#operator/kube/resources.ts'
import { runOnCluster } from '../on-cluster.ts'
import { BACKUPS, backUpDuringCampaign, pullVersions, restoreEach, type SavedBackup } from './backups.ts'

const FIRST = 'cloud-1'
const SECOND = 'cloud-2'
const MODEL = { namespace: 'moves', name: EXAMPLE }
const STORAGE_CLASS = 'local-path'
const FIRST_CLASS = 'standard'
const ROUNDS = 4

const nodes = [
  ...[FIRST, SECOND].map((name) => ({ name, role: 'cloud' as const })),
  ...['edge-1', 'edge-2'].map((name) => ({ name, role: 'edge' as const })),
]

await runOnCluster(
  { name: 'moves', topology: { nodes, nodeMonitorGraceSeconds: 60 } },
  async (cluster, progress) => {
    await using backup = await mkdtempDisposable(path.join(tmpdir(), 'tributary-move-'))
    await deployModel(cluster, MODEL.namespace)
    await waitForServed(cluster, MODEL, 1)
    const { requests, result } = await withRequestLoad(cluster, [MODEL], async () => {
      await step(progress, 'move to another storage class', () => changeClass(cluster, backup.path))
      await step(progress, 'move during a campaign', () => moveDuringCampaign(cluster, backup.path))
      const backups = await step(progress, `${BACKUPS} backups`, () =>
        backUpDuringCampaign(cluster, MODEL, backup.path),
      )
      const last = backups.at(-1)
      assert.ok(last)
      const seconds = await step(progress, 'move off a lost node', () => moveOffLostNode(cluster, last))
      const restored = await step(progress, `${BACKUPS} restores`, () => restoreEach(cluster, MODEL, backups))
      return { seconds, restored, versions: last.versions.length }
    })
    const { answered, failed, older, different, examples } = requests
    const note = [`${answered} responses`, ...examples].join('; ')
    const none = { goal: 0, unit: 'requests', direction: 'atMost' } as const
    return {
      rows: [
        row({ ...none, name: 'failed or wrong responses', value: failed + older + different, note }),
        row({
          name: 'backups of a running campaign that restore',
          value: result.restored,
          goal: BACKUPS,
          unit: 'backups',
          direction: 'atLeast',
        }),
        row({
          name: 'from the loss of the node until every version is back',
          value: result.seconds,
          goal: 300,
          unit: 's',
          direction: 'atMost',
          note: `${result.versions} versions, three commands`,
        }),
      ],
    }
  },
  async (cluster, progress) => {
    await imagesUp(cluster, progress)
    for (const name of [FIRST_CLASS, STORAGE_CLASS])
      await apply(cluster, {
        apiVersion: 'storage.k8s.io/v1',
        kind: 'StorageClass',
        metadata: { name },
        provisioner: 'kubernetes.io/no-provisioner',
        volumeBindingMode: 'WaitForFirstConsumer',
      })
    await createVolume(cluster, FIRST, 'installed', FIRST_CLASS)
    await installRelease(cluster, {
      chart: CHART,
      hubValues: { persistence: { storageClassName: FIRST_CLASS } },
    })
  },
)

/** Changes the storage class but not the hub's node, to test that a new class alone replaces the hub's volume claim. */
async function changeClass(cluster: Cluster, backup: string): Promise<void> {
  await createVolume(cluster, FIRST, 'other-class')
  await runSection(cluster, backup, 'Move the hub', {
    CHART,
    NODE: FIRST,
    ADDRESS: `${cluster.nodeAddress(FIRST)}:30843`,
    HELM_FLAGS: `--set hub.persistence.storageClassName=${STORAGE_CLASS}`,
  })
  await pullVersions(cluster, MODEL, backup, [1])
  const claim = ['pvc/data-tributary-hub-0', `--namespace=${NAMESPACE}`]
  assert.equal(
    await cluster.kubectl(['get', ...claim, '--output=jsonpath={.spec.volumeName}']),
    'other-class',
  )
}

async function moveDuringCampaign(cluster: Cluster, backup: string): Promise<void> {
  await startRound(cluster, MODEL.namespace, { rounds: ROUNDS, completion: { minUpdates: 2 } })
  await waitForRound(cluster, MODEL, {
    what: 'round 2',
    timeoutMs: TIMEOUT_MS,
    when: ({ round = 0 }) => round >= 2,
  })
  await move(cluster, backup, SECOND, 'Move the hub')
  const { status } = await waitForCompletion(cluster, MODEL, TIMEOUT_MS)
  assert.partialDeepStrictEqual(status, { roundProgress: `${ROUNDS}/${ROUNDS}`, modelVersion: 'v2' })
  await waitForServed(cluster, MODEL, 2)
}

/** Returns the seconds until the hub delivers again. Every version is checked afterward. */
async function moveOffLostNode(cluster: Cluster, { directory, versions }: SavedBackup): Promise<number> {
  const lostAt = performance.now()
  await cluster.disconnectNode(SECOND)
  await waitForAdvice(cluster, 'Check power')
  await assert.rejects(runSection(cluster, directory, 'Restore'), /move the hub with these commands/)
  await cluster.kubectl(['taint', 'node', SECOND, 'node.kubernetes.io/out-of-service=nodeshutdown:NoExecute'])
  await waitForAdvice(cluster, "Check that the volume's node")
  await move(cluster, directory, FIRST, 'Replace a lost node')
  await pullVersions(cluster, MODEL, directory, versions.slice(-1))
  const seconds = Math.round((performance.now() - lostAt) / 1000)
  await pullVersions(cluster, MODEL, directory, versions)
  const { status } = await train(cluster, MODEL, 'after')
  await waitForServed(cluster, MODEL, Number(status?.modelVersion?.slice(1)))
  return seconds
}

async function move(
  cluster: Cluster,
  backup: string,
  node: string,
  section: 'Move the hub' | 'Replace a lost node',
): Promise<void> {
  const address = `${cluster.nodeAddress(node)}:30843`
  await createVolume(cluster, node, `moved-to-${node}`)
  await runSection(cluster, backup, section, { CHART, NODE: node, ADDRESS: address, LOST: SECOND })
  await cluster.kubectl(['rollout', 'status', 'statefulset/tributary-hub', `--namespace=${NAMESPACE}`], {
    timeoutMs: TIMEOUT_MS,
  })
  const [hub] = await listObjects<Pod>(
    cluster,
    'pods',
    `--namespace=${NAMESPACE}`,
    '--selector=app.kubernetes.io/component=hub',
  )
  assert.equal(hub?.spec?.nodeName, node)
  // The old node may still forward its port, so a finished campaign does not prove that the address has changed.
  await waitFor(
    { what: 'pods with only the new address', timeoutMs: TIMEOUT_MS, intervalMs: 2000 },
    async () => {
      const pods = await listObjects<Pod>(cluster, 'pods', '--all-namespaces')
      const addresses = pods
        .flatMap(({ spec }) => spec?.containers[0]?.env ?? [])
        .flatMap(({ name, value }) => (name === 'TRIBUTARY_HUB_ADDRESS' ? [value] : []))
      assert.deepEqual([...new Set(addresses)], [address])
      return true
    },
  )
}

async function waitForAdvice(cluster: Cluster, start: string): Promise<void> {
  await waitFor({ what: `the advice "${start}"`, timeoutMs: TIMEOUT_MS, intervalMs: 10_000 }, async () => {
    const args = [CLI_PROGRAM, 'why', 'hub', '--output=json', `--kubeconfig=${cluster.kubeconfig}`]
    const output = await run(process.execPath, args)
    assert.match(output, RegExp(`${start}.*${STORAGE_CLASS} volume is on node ${SECOND}`))
    return true
  })
}

/** Stands in for K3s' provisioner, which creates a directory that everyone may write to, and this object. */
async function createVolume(
  cluster: Cluster,
  node: string,
  name: string,
  storageClassName = STORAGE_CLASS,
): Promise<void> {
  const directory = `/var/lib/volumes/${name}`
  await cluster.execOnNode(node, ['install', '--directory', '--mode=777', directory])
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }]
  const spec = {
    storageClassName,
    capacity: { storage: '10Gi' },
    accessModes: ['ReadWriteOnce'],
    local: { path: directory },
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
  }
  await apply(cluster, { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec })
}

async function apply(cluster: Cluster, manifest: object): Promise<void> {
  await cluster.kubectl(['apply', '--filename=-'], { input: JSON.stringify(manifest) })
}
