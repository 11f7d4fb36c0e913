import { randomUUID } from 'node:crypto'
import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { shareApiServer } from '#crds/testing/shared-api-server.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { createKubeClient } from '#operator/kube/client.ts'
import { loadKubeConfig } from '#operator/kube/kube-config.ts'
import { namespaces } from '#operator/kube/resources.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import { createLocalKubeClient } from './client.ts'
import { ObjectStore } from './store.ts'
import { CASES } from './testing/contract.ts'
import { replayWrites, WRITES } from './testing/random-writes.ts'

describe('API contract against a real API server', () => {
  let server: ApiServer
  let client: KubeClient
  let namespaceCount = 0

  beforeAll(async () => {
    server = await shareApiServer()
    client = createKubeClient(loadKubeConfig(server.kubeconfig), { metrics: createHarness().metrics })
  })
  afterAll(async () => {
    client.close()
    await server.stop()
  })

  const newNamespace = async (): Promise<string> => {
    namespaceCount += 1
    const name = `contract-${namespaceCount}`
    await client.create(namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
    return name
  }

  it.each(CASES)('$name', async ({ run }) => run(client, await newNamespace()))

  it('responds to random writes exactly as the in-memory API server does', async () => {
    const { clock } = createHarness()
    const local = createLocalKubeClient(new ObjectStore({ clock, newUid: () => randomUUID() }))
    await fc.assert(
      fc.property(WRITES, async (writes) => {
        const namespace = await newNamespace()
        const responses = await replayWrites(client, namespace, writes)
        expect(await replayWrites(local, namespace, writes)).toEqual(responses)
      }),
      { numRuns: 20, seed: 1 },
    )
  })
})
