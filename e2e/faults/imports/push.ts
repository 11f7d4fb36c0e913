// Pushes and pulls ResNet-18, and checks that the aggregated API never outlives the operator.
import { row, type Row } from '#build/report/rows.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { deleteNamespace } from '#e2e/product/campaign-namespace.ts'
import { getModel, type Ref } from '#e2e/product/campaign-status.ts'
import { CHART, cloudNode, hubVolume, installRelease, NAMESPACE } from '#e2e/product/install.ts'
import { createAndDeleteNamespace, createModel, runOnModel, waitForApi } from '#e2e/product/push-scenario.ts'
import { computeFileDigest } from '#util/digest.ts'
import { countServingNodes, type ResNet } from './resnet.ts'

const IN_NAMESPACE = `--namespace=${NAMESPACE}`

export async function pushAndPull(cluster: Cluster, resnet: ResNet): Promise<Row[]> {
  const ref = { namespace: 'imports-push', name: 'resnet' }
  await deleteNamespace(cluster, ref.namespace)
  await createModel(cluster, ref)
  await waitForApi(cluster, 'True')
  const startedMs = performance.now()
  await runOnModel(cluster, ref, 'push', resnet.file)
  const rows = [await countServingNodes(cluster, ref, resnet, { route: 'by push', startedMs })]
  rows.push(await pull(cluster, ref, `${resnet.file}.pulled`), await pushAcrossKill(cluster, ref, resnet))
  await deleteNamespace(cluster, ref.namespace)
  return rows
}

async function pull(cluster: Cluster, ref: Ref, out: string): Promise<Row> {
  const startedMs = performance.now()
  await runOnModel(cluster, ref, 'pull', `--out=${out}`)
  const note = `after ${((performance.now() - startedMs) / 1000).toFixed(0)} s`
  const digest = (await getModel(cluster, ref))?.status?.versions?.[0]?.digest
  const value = Number((await computeFileDigest(out)) === digest)
  return row({ name: 'pulled files with the version’s digest', value, goal: 1, unit: 'files', note })
}

async function pushAcrossKill(cluster: Cluster, ref: Ref, resnet: ResNet): Promise<Row> {
  const list = ['find', `${await hubVolume(cluster)}/pushes`, '-size', '+1M']
  const killHub = async (): Promise<void> => {
    await waitFor({ what: 'a partial upload', timeoutMs: 120_000, intervalMs: 20 }, async () =>
      (await cluster.execOnNode(cloudNode(cluster), list)).trim() === '' ? undefined : true,
    )
    await cluster.kubectl(['delete', 'pod/tributary-hub-0', IN_NAMESPACE, '--now'])
  }
  await Promise.all([runOnModel(cluster, ref, 'push', resnet.file, '--force'), killHub()])
  const { items } = JSON.parse(await runOnModel(cluster, ref, 'versions', '--output=json')) as { items: [] }
  return row({
    name: 'missing or surplus versions after a forced push across a hub restart',
    value: Math.abs(items.length - 2),
    goal: 0,
    unit: 'versions',
    direction: 'atMost',
  })
}

/** Each step throws if the APIService stays, or if it blocks the deletion of a namespace. */
export async function withdrawApi(cluster: Cluster): Promise<Row[]> {
  const scale = (replicas: number) => () =>
    cluster.kubectl(['scale', 'deployment/tributary-operator', IN_NAMESPACE, `--replicas=${replicas}`])
  const configure = (enabled: boolean) => () =>
    installRelease(cluster, { chart: CHART, values: { api: { enabled } } })
  const cases = [
    { name: 'the operator is scaled to 0', stop: scale(0), start: scale(1) },
    { name: 'Helm removes the API', stop: configure(false), start: configure(true) },
  ]
  const rows: Row[] = []
  for (const { name, stop, start } of cases) {
    await stop()
    const startedMs = performance.now()
    await waitForApi(cluster, 'Absent')
    await createAndDeleteNamespace(cluster, 'imports-unrelated')
    const value = Math.round((performance.now() - startedMs) / 1000)
    rows.push(
      row({
        name: `time to delete a namespace after ${name}`,
        value,
        goal: 60,
        unit: 's',
        direction: 'atMost',
      }),
    )
    await start()
    await waitForApi(cluster, 'True')
  }
  return rows
}
