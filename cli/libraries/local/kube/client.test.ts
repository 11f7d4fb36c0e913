import { randomUUID } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import type { KubeClient } from '#operator/kube/api.ts'
import { ApiError } from '#operator/kube/errors.ts'
import { configMaps } from '#operator/kube/resources.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import { createLocalKubeClient } from './client.ts'
import { ObjectStore } from './store.ts'
import { CASES, HISTORY } from './testing/contract.ts'

function createClient(): KubeClient {
  const { clock } = createHarness()
  return createLocalKubeClient(new ObjectStore({ clock, newUid: () => randomUUID(), history: HISTORY }))
}

describe('API contract against the in-memory API server', () => {
  it.each(CASES)('$name', ({ run }) => run(createClient(), 'default'))
})

describe('unsupported features of the in-memory API server', () => {
  const client = createClient()
  const namespace = 'default'
  const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a', namespace } }

  it.each([
    {
      name: 'field selector',
      attempt: () => client.list(configMaps, { fieldSelector: 'metadata.name=a' }),
    },
    {
      name: 'label selector',
      attempt: () => client.list(configMaps, { labelSelector: 'tier in (a,b)' }),
    },
    { name: 'replace without', attempt: () => client.replace(configMaps, map) },
    { name: 'token review', attempt: () => client.reviewToken('token', []) },
    { name: 'token issuer discovery', attempt: () => client.getTokenIssuer() },
  ])('throws an error that names the feature: $name', async ({ name, attempt }) => {
    await expect(attempt()).rejects.toThrow(
      new RegExp(`^${name}.*: not supported by the in-memory API server`),
    )
  })
})

it('rejects writes after the client loses leadership', async () => {
  const client = createClient()
  const lost = new ApiError({ status: 0, reason: 'NotLeader', message: 'lost' })
  const assertHeld = (): void => {
    throw lost
  }
  const guarded = client.guardedBy({ signal: new AbortController().signal, assertHeld })
  const metadata = { name: 'a', namespace: 'default' }
  const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata }
  await expect(guarded.create(configMaps, map)).rejects.toBe(lost)
  await expect(guarded.withTimeout(100).create(configMaps, map)).rejects.toBe(lost)
  expect(await guarded.get(configMaps, metadata)).toBeUndefined()
})
