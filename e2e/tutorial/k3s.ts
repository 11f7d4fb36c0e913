// Stands in for the parts of K3s that the cluster tutorial relies on, because K3s cannot run in the test cluster.
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { parse } from 'yaml'
import { silentProgress } from '#build/common/progress.ts'
import { run } from '#build/common/run.ts'
import { toImageArchitecture } from '#build/images/platform.ts'
import { getK3sBundleName, writeK3sBundles } from '#build/release/k3s.ts'
import { packChart, releaseFiles } from '#build/release/release.ts'
import { toolPath } from '#build/tools/tools.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { edgeRoleLabel } from '#e2e/cluster/topology.ts'
import { ensureImages } from '#e2e/images/ensure.ts'
import { cloudNode, edgeNodes } from '#e2e/product/install.ts'

export const ARCHITECTURE = toImageArchitecture(process.arch)
const DATA_DIR = '/var/lib/rancher/k3s'

interface HelmChart {
  readonly metadata: { readonly name: string }
  readonly spec: {
    readonly targetNamespace: string
    readonly createNamespace?: true
    readonly chartContent: string
  }
}

/** A new K3s cluster has neither edge labels nor taints, and its default storage is a directory of one node. */
export async function resembleK3s(cluster: Cluster): Promise<void> {
  for (const verb of edgeNodes(cluster).length > 0 ? ['label', 'taint'] : [])
    await cluster.kubectl([verb, 'node', ...edgeNodes(cluster), `${edgeRoleLabel}-`])
  for (const { name } of cluster.nodes) await cluster.execOnNode(name, ['mkdir', '-p', `${DATA_DIR}/agent`])
  const server = cloudNode(cluster)
  const directory = `${DATA_DIR}/storage/hub`
  await cluster.execOnNode(server, ['install', '--directory', '--mode=777', directory])
  const storageClass = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: 'local-path', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
    provisioner: 'kubernetes.io/no-provisioner',
    volumeBindingMode: 'WaitForFirstConsumer',
  }
  const onServer = { key: 'kubernetes.io/hostname', operator: 'In', values: [server] }
  const volume = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: 'hub' },
    spec: {
      storageClassName: 'local-path',
      accessModes: ['ReadWriteOnce'],
      capacity: { storage: '10Gi' },
      local: { path: directory },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onServer] }] } },
    },
  }
  const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [storageClass, volume] })
  await cluster.kubectl(['create', '--filename=-'], { input })
}

/** Writes the K3s bundles for this machine's architecture into `folder`. */
export async function writeBundles(folder: string): Promise<void> {
  const chart = path.join(folder, releaseFiles.chart)
  await packChart(chart)
  await ensureImages(silentProgress)
  await writeK3sBundles({ folder, architecture: ARCHITECTURE, chart, mtime: new Date(0) })
}

/** Unpacks both bundles on one node, as the install guide says. `scratch` is an empty directory. */
export async function unpackBundles(cluster: Cluster, node: string, scratch: string): Promise<void> {
  await writeBundles(scratch)
  for (const role of ['edge', 'server']) {
    await cluster.copyToNode(
      node,
      path.join(scratch, getK3sBundleName(role, ARCHITECTURE)),
      '/var/tmp/bundle',
    )
    await cluster.execOnNode(node, ['tar', '-xmC', DATA_DIR, '-f', '/var/tmp/bundle'])
  }
}

/** Imports the archives in each node's images directory. */
export async function importFromDataDir(cluster: Cluster): Promise<void> {
  const importAll = `for file in ${DATA_DIR}/agent/images/*.tar; do ctr -n k8s.io images import $file; done`
  for (const { name } of cluster.nodes) await cluster.execOnNode(name, ['sh', '-ec', importAll])
}

/** Imports the images and installs the server's HelmChart, as K3s would. `values` simulates a HelmChartConfig. */
export async function installFromDataDir(cluster: Cluster, scratch: string, values: string[]): Promise<void> {
  await importFromDataDir(cluster)
  const text = await cluster.execOnNode(cloudNode(cluster), [
    'sh',
    '-c',
    `cat ${DATA_DIR}/server/manifests/*.yaml`,
  ])
  const { metadata, spec } = parse(text) as HelmChart
  const chart = path.join(scratch, `${metadata.name}.tgz`)
  await writeFile(chart, spec.chartContent, 'base64')
  const flags = [
    `--namespace=${spec.targetNamespace}`,
    ...(spec.createNamespace ? ['--create-namespace'] : []),
  ]
  await run(toolPath('helm'), [
    'install',
    metadata.name,
    chart,
    ...flags,
    ...values,
    `--kubeconfig=${cluster.kubeconfig}`,
  ])
}
