// A real kube-apiserver behind a fault-injecting proxy, for this layer's cluster tests.

import { KubeConfig } from '@kubernetes/client-node'
import { shareApiServer } from '#crds/testing/shared-api-server.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { createKubeClient } from '../client.ts'
import type { KubeClient } from '../client.ts'
import { namespaces } from '../resources.ts'
import { startFaultProxy } from './fault-proxy.ts'
import type { FaultProxy } from './fault-proxy.ts'
import { createHarness } from './harness.ts'

export interface FaultyCluster {
  server: ApiServer
  proxy: FaultProxy
  /** Bypasses the proxy. */
  direct: KubeClient
  /** Goes through the proxy, with a short timeout. */
  client: KubeClient
  /** Creates a fresh namespace for a test. */
  namespace(): Promise<string>
  stop(): Promise<void>
}

export async function startFaultyCluster(
  timeoutMs = 2_000,
  getServer = shareApiServer,
): Promise<FaultyCluster> {
  const server = await getServer()
  const kubeConfig = new KubeConfig()
  kubeConfig.loadFromFile(server.kubeconfig)
  const proxy = await startFaultProxy(kubeConfig)
  const direct = createKubeClient(kubeConfig, { metrics: createHarness().metrics })
  const client = createKubeClient(proxy.kubeConfig, { metrics: createHarness().metrics, timeoutMs })
  let created = 0
  return {
    server,
    proxy,
    direct,
    client,
    namespace: async () => {
      created += 1
      const name = `test-${String(created)}`
      await direct.create(namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
      return name
    },
    stop: async () => {
      client.close()
      direct.close()
      await proxy.close()
      await server.stop()
    },
  }
}
