// GPU scenario: runs one campaign on CPUs and again on the SwiftShader driver, which a RuntimeClass provides.
import path from 'node:path'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { gpuRuntime } from '#e2e/cluster/netns/node-config.ts'
import { ensureSoftwareGpu } from '#e2e/gpu/driver.ts'
import { DRIVER_FILES, DRIVER_FOLDER } from '#e2e/gpu/environment.ts'
import { EXAMPLE, deployModel, startRound } from './campaign-namespace.ts'
import { type Ref, waitForCompletion } from './campaign-status.ts'

/** Keep the data set small, because the software driver takes seconds per step. */
const ROWS = 60
/** Two nodes, because every pod also compiles its shaders on the CPU. */
export const GPU_NODES = ['edge-a1', 'edge-b1']
const DATA = `/srv/tributary/${EXAMPLE}`

export async function trainOnCpuAndGpu(
  cluster: Cluster,
  ref: Ref,
): Promise<Record<'cpu' | 'gpu', FederatedRoundStatus>> {
  const { handler, driverFolder } = gpuRuntime
  await ensureSoftwareGpu()
  for (const node of GPU_NODES)
    for (const file of DRIVER_FILES)
      await cluster.copyToNode(node, path.join(DRIVER_FOLDER, file), path.join(driverFolder, file))
  const runtimeClass = {
    apiVersion: 'node.k8s.io/v1',
    kind: 'RuntimeClass',
    metadata: { name: handler },
    handler,
  }
  await cluster.kubectl(['apply', '--filename=-'], { input: JSON.stringify(runtimeClass) })
  await deployModel(cluster, ref.namespace)
  await useFewRowsAndNodes(cluster, ref)
  const run = async (device: string, template: object): Promise<FederatedRoundStatus> => {
    const spec = { rounds: 2, publish: 'Never', training: { device, epochs: 1, batchSize: 16 }, template }
    const completion = { minUpdates: GPU_NODES.length, deadlineSeconds: 240, maxAttempts: 10 }
    await startRound(cluster, ref.namespace, { ...spec, completion })
    const { status = {} } = await waitForCompletion(cluster, ref, 10 * 60_000)
    await cluster.kubectl([
      'delete',
      'federatedround',
      ref.name,
      `--namespace=${ref.namespace}`,
      '--timeout=60s',
    ])
    return status
  }
  return { cpu: await run('CPU', {}), gpu: await run('GPU', { runtimeClassName: handler }) }
}

async function useFewRowsAndNodes(cluster: Cluster, { namespace, name }: Ref): Promise<void> {
  for (const node of GPU_NODES)
    await cluster.execOnNode(node, ['sh', '-c', `head -n ${ROWS + 1} ${DATA}/samples.csv > ${DATA}/few.csv`])
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: GPU_NODES }]
  const patch = JSON.stringify([
    { op: 'replace', path: '/spec/nodeSelector', value: { matchExpressions } },
    { op: 'replace', path: '/spec/datasets/0/hostPath', value: `${DATA}/few.csv` },
  ])
  await cluster.kubectl([
    'patch',
    'deviceprofile',
    name,
    `--namespace=${namespace}`,
    '--type=json',
    `--patch=${patch}`,
  ])
}
