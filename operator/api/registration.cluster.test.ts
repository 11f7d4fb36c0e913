// Checks that an APIService which the API server cannot reach does not stay. cli/cluster tests the other cases.
import { afterAll, beforeAll, expect, it } from 'vitest'
import { createKubectl } from '#crds/testing/cluster.ts'
import { shareApiServer } from '#crds/testing/shared-api-server.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { API_SERVICE_NAME } from '#federation/wire/subresources.ts'
import { createKubeClient } from '../kube/client.ts'
import { loadKubeConfig } from '../kube/kube-config.ts'
import { createHarness } from '../kube/testing/harness.ts'
import { API_NAME } from './names.ts'
import { Registration } from './registration.ts'
import { addReadyOperatorPod } from './testing/pods.ts'

let server: ApiServer

beforeAll(async () => {
  server = await shareApiServer()
})
afterAll(() => server.stop())

it('withdraws an unavailable APIService after a minute, and no replica registers it for 15 minutes', async () => {
  const kubectl = createKubectl(server)
  await kubectl(['create', 'clusterrole', API_NAME, '--verb=get', '--resource=namespaces'])
  await addReadyOperatorPod(kubectl, { namespace: 'default', name: 'a' })
  const { metrics, log, lines } = createHarness()
  const client = createKubeClient(loadKubeConfig(server.kubeconfig), { metrics })
  let nowMs = 0
  // The Service does not exist, so the APIService never becomes available.
  const options = {
    client,
    log,
    clock: { now: () => nowMs },
    namespace: 'default',
    port: 1,
    authority: server.ca,
  }
  const replicas = ['a', 'b'].map((pod) => new Registration({ ...options, pod }))
  const isRegisteredAt = async (seconds: number): Promise<boolean> => {
    nowMs = seconds * 1000
    for (const replica of replicas) await replica.reconcile()
    return (await kubectl(['get', 'apiservice', API_SERVICE_NAME, '--ignore-not-found'])) !== ''
  }
  const history = []
  for (const seconds of [0, 1, 59, 61, 900, 962]) history.push(await isRegisteredAt(seconds))
  client.close()
  expect(history).toEqual([true, true, true, false, false, true])
  expect(lines.find(({ level }) => level === 'error')?.message).toContain('api.enabled=false')
})
