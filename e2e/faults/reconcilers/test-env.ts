// Shares one API server between concurrent plans. Each plan gets its own namespace and runs on a lane: a set of nodes
// that no other running plan sees. Leftover objects stay in etcd and are harmless.
import { KubeConfig } from '@kubernetes/client-node'
import { Registry } from 'prom-client'
import { installCrds, createKubectl } from '#crds/testing/cluster.ts'
import { startApiServer } from '#e2e/cluster/api-server.ts'
import { createKubeClient } from '#operator/kube/client.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { createKubeMetrics } from '#operator/kube/metrics.ts'
import { namespaces, nodes } from '#operator/kube/resources.ts'
import { resourceType } from '#operator/kube/types.ts'
import type { KubeObject } from '#operator/kube/types.ts'

export interface Lane {
  name: string
  nodes: readonly string[]
}

export interface TestEnv {
  /** The API server's real address and credentials, for the proxies. */
  kubeConfig: KubeConfig
  /** A client that bypasses the fault proxy, for the test's own requests. */
  direct: KubeClient
  lanes: readonly Lane[]
  /** Creates a namespace with the default ServiceAccount that pods need. */
  namespace(): Promise<string>
  stop(): Promise<void>
}

export const LANE_LABEL = 'faults.tributary.dev/lane'

/** The zone of each node in a lane. */
const ZONES = ['east', 'east', 'west']

const serviceAccounts = resourceType<KubeObject>({
  apiVersion: 'v1',
  kind: 'ServiceAccount',
  plural: 'serviceaccounts',
  namespaced: true,
})

export async function startTestEnv(lanes: number): Promise<TestEnv & { kubeconfig: string }> {
  const server = await startApiServer()
  await installCrds(createKubectl(server))
  const env = await joinTestEnv(server.kubeconfig, { lanes, prefix: 'a' })
  const stop = async (): Promise<void> => {
    await env.stop()
    await server.stop()
  }
  return { ...env, kubeconfig: server.kubeconfig, stop }
}

/** Creates lanes on an existing API server. `prefix` keeps their names unique. */
export async function joinTestEnv(
  kubeconfig: string,
  { lanes, prefix }: { lanes: number; prefix: string },
): Promise<TestEnv> {
  const kubeConfig = new KubeConfig()
  kubeConfig.loadFromFile(kubeconfig)
  const direct = createKubeClient(kubeConfig, { metrics: createKubeMetrics(new Registry()) })
  const names = Array.from({ length: lanes }, (_, index) => `lane-${prefix}${String(index)}`)
  const createdLanes = await Promise.all(names.map((name) => createLane(direct, name)))
  let count = 0
  return {
    kubeConfig,
    direct,
    lanes: createdLanes,
    namespace: async () => {
      count += 1
      const name = `plan-${prefix}${String(count)}`
      await direct.create(namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
      const metadata = { name: 'default', namespace: name }
      await direct.create(serviceAccounts, { apiVersion: 'v1', kind: 'ServiceAccount', metadata })
      return name
    },
    stop: () => {
      direct.close()
      return Promise.resolve()
    },
  }
}

async function createLane(direct: KubeClient, name: string): Promise<Lane> {
  const own = ZONES.map((_, index) => `edge-${String(index + 1)}-${name}`)
  for (const [index, node] of own.entries()) {
    const zone = { 'topology.kubernetes.io/zone': ZONES[index] ?? '' }
    const labels = { tier: 'edge', [LANE_LABEL]: name, place: node, ...zone }
    await direct.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: node, labels } })
    await setReady(direct, node, 'True')
  }
  return { name, nodes: own }
}

export async function setReady(
  direct: KubeClient,
  name: string,
  status: 'True' | 'False' | 'Unknown',
): Promise<void> {
  const at = '2026-01-01T00:00:00Z'
  const ready = { type: 'Ready', status, lastTransitionTime: at, lastHeartbeatTime: at }
  await direct.applyStatus(nodes, {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name },
    status: { conditions: [ready] },
  })
}
