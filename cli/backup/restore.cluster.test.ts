// Saves and restores objects and keys against a real API server. The suites in e2e/ cover the pods.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { API_VERSION, COPY_OF_LABEL } from '#crds/common/names.ts'
import * as manifests from '#crds/testing/manifests.ts'
import { SIGNING_SECRET } from '#operator/bootstrap/keyring.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { configMaps, namespaces, secrets } from '#operator/kube/resources.ts'
import { type FaultyCluster, startFaultyCluster } from '#operator/kube/testing/cluster.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import { edgeModels, federatedRounds, privacyBudgets } from '#operator/runtime/custom-resources.ts'
import { runBackup } from './backup.ts'
import { planKeys, readKeys, writeKeys } from './keys.ts'
import { createObjects, findCaveat, listKind, planObjects, raiseAccounts, readObjects } from './objects.ts'
import { isNewerRelease } from './restore.ts'

const NOW = '2027-01-01T00:00:00Z'
let cluster: FaultyCluster
let client: KubeClient

beforeAll(async () => {
  cluster = await startFaultyCluster()
  client = cluster.direct
}, 300_000)
afterAll(() => cluster.stop())

const inNamespace = <T extends KubeObject>(namespace: string, object: T): T => ({
  ...object,
  metadata: { ...object.metadata, namespace },
})
const ended = (type: string) => ({ status: { conditions: [{ type, status: 'True' }] } })
const restore = async (saved: KubeObject[]) => createObjects(client, await planObjects(client, saved))

function createBudget(namespace: string, uid: string, spent: number, epsilon = 5) {
  const mechanism = { type: 'Nodes' as const, noiseMultiplier: 1 }
  const entries = [
    { campaign: uid, uid, createdAt: NOW, mechanism, reserved: spent, spent, lastRound: spent },
  ]
  return {
    apiVersion: API_VERSION,
    kind: 'PrivacyBudget',
    metadata: { namespace, name: 'digits' },
    spec: { dataset: 'digits', protects: 'Nodes' as const, epsilon, delta: 1e-6 },
    account: { formatVersion: 1, revision: 7, budgetUid: uid, entries },
  }
}

describe('objects', () => {
  it('return without owners, and ended campaigns are suspended', async () => {
    const namespace = 'restored'
    const marks = { labels: { shared: 'true' }, annotations: { paths: '/srv' } }
    const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'gone', uid: 'gone' }]
    const source = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'digits-model', uid: 'old', resourceVersion: '9', ownerReferences },
    }
    const copy = {
      ...manifests.minimalRound(),
      metadata: { name: 'copy', labels: { [COPY_OF_LABEL]: 'done' } },
    }
    const saved = [
      { ...manifests.minimalRound({}, 'done'), ...ended('Complete') },
      { ...manifests.evaluationRound(), ...ended('Complete') },
      { ...manifests.minimalRound({}, 'failed'), ...ended('Failed') },
      manifests.minimalModel({ rollout: { version: 2 } }),
      copy,
      source,
    ].map((object) => inNamespace<KubeObject>(namespace, object))
    saved.push({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, ...marks } })
    expect(saved.slice(0, 4).map(findCaveat)).toEqual([
      ...['suspended', 'suspended', 'suspended', 'roll back'].map((text): unknown =>
        expect.stringContaining(text),
      ),
    ])
    expect((await restore(saved)).size).toBe(0)

    const campaigns = await client.listAll(federatedRounds, { namespace })
    expect(campaigns.map(({ metadata, spec }) => [metadata.name, spec.suspend])).toEqual([
      ['done', true],
      ['evaluation', true],
      ['failed', true],
    ])
    expect(
      (await client.get(configMaps, { namespace, name: 'digits-model' }))?.metadata.ownerReferences,
    ).toBeUndefined()
    const read = await readObjects(client, await listKind(client, federatedRounds))
    expect(read).toContainEqual(expect.objectContaining({ kind: 'ConfigMap' }))
    expect(read.find(({ metadata }) => metadata.name === namespace)?.metadata).toMatchObject(marks)

    const model = { namespace, name: 'digits' }
    const live = await client.get(edgeModels, model)
    const trained = (uid?: string) =>
      ({ ...live, status: { versions: [{ version: 2 }], history: { uid } } }) as KubeObject
    expect((await planObjects(client, [trained('deleted')])).replaced).toEqual([])
    const status = { history: { uid: live?.metadata.uid ?? '', revision: 1, highestVersion: 1 } }
    await client.applyStatus(edgeModels, {
      apiVersion: edgeModels.apiVersion,
      kind: 'EdgeModel',
      metadata: model,
      status,
    })
    expect((await planObjects(client, [trained(live?.metadata.uid)])).replaced).toEqual([])
    expect((await planObjects(client, [trained('deleted')])).replaced).toHaveLength(1)
    await client.mergePatch(edgeModels, model, { spec: { rollout: { version: 3 } } })
    await client.mergePatch(
      namespaces,
      { name: namespace },
      { metadata: { labels: { shared: null }, annotations: { paths: '/new' } } },
    )
    expect((await restore(saved)).size).toBe(0)
    expect((await client.get(edgeModels, model))?.spec.rollout?.version).toBe(3)
    expect((await client.get(namespaces, { name: namespace }))?.metadata).toMatchObject({
      ...marks,
      annotations: { paths: '/new' },
    })
  })

  it('have no campaign whose budget was rejected', async () => {
    const namespace = await cluster.namespace()
    const failures = await restore([
      inNamespace(namespace, manifests.minimalRound()),
      createBudget(namespace, 'a', 1, -1),
    ])
    expect([...failures.values()]).toEqual([
      expect.stringContaining('spec.epsilon'),
      `it must not run without PrivacyBudget ${namespace}/digits`,
    ])
    expect(await client.listAll(federatedRounds, { namespace })).toEqual([])
  })

  it("add the backup's spending to an existing budget, once", async () => {
    const namespace = await cluster.namespace()
    const live = await client.create(privacyBudgets, createBudget(namespace, 'live', 2))
    const saved = [createBudget(namespace, 'saved', 3)]
    expect(await raiseAccounts(client, saved)).toHaveLength(1)
    expect(await raiseAccounts(client, saved)).toHaveLength(0)
    const { account } = (await client.get(privacyBudgets, live.metadata)) ?? {}
    expect(account?.entries.map(({ uid, spent }) => [uid, spent])).toEqual([
      ['saved', 3],
      ['live', 2],
    ])
  })

  it('keep the higher cost of an account that a rollback pruned', async () => {
    const namespace = await cluster.namespace()
    const { metadata } = await client.create(privacyBudgets, createBudget(namespace, 'live', 2))
    const { account, ...saved } = createBudget(namespace, 'saved', 3)
    const mechanism = { type: 'Rows', noiseMultiplier: 1 }
    const entries = account.entries.map((entry) => ({ ...entry, mechanism }))
    const pruned = { ...saved, account: { ...account, formatVersion: 2, entries } }
    await raiseAccounts(client, [pruned])
    expect((await client.get(privacyBudgets, metadata))?.account?.entries[0]?.mechanism.exchangesRows).toBe(
      true,
    )
  })
})

it("replaces another installation's keys, but not those of a later rotation", async () => {
  const namespace = await cluster.namespace()
  const installation = { client, namespace }
  const ref = { namespace, name: SIGNING_SECRET }
  const create = (key: string) =>
    client.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata: ref, data: { [key]: 'eA==' } })
  const saved = [await create('saved')]
  const rotate = () => client.mergePatch(secrets, ref, { data: { rotated: 'eA==' } })
  expect(await planKeys(installation, saved, false)).toEqual({ restored: [], newer: [] })
  await rotate()
  expect(await planKeys(installation, saved, false)).toEqual({ restored: [], newer: [SIGNING_SECRET] })
  expect((await planKeys(installation, saved, true)).restored).toEqual(saved)

  await client.delete(secrets, ref)
  await create('generated')
  await writeKeys(installation, await planKeys(installation, saved, false))
  expect((await readKeys(installation))[0]?.data).toEqual({ saved: 'eA==' })
  // The pods have not restarted yet, so a repeated restore has work left.
  expect((await planKeys(installation, saved, false)).restored).toEqual(saved)
  await rotate()
  expect((await planKeys(installation, saved, false)).newer).toEqual([SIGNING_SECRET])
})

it('denies a backup to a user who is no administrator', async () => {
  const flags = { kubeconfig: cluster.server.kubeconfig, as: 'author', timeout: 1 }
  await expect(runBackup('denied.tar.gz', flags, () => 0)).rejects.toThrow("administrator's rights")
})

it.each([
  ['0.10.0', '0.9.0', true],
  ['0.5.0', '0.5.0-rc.1', false],
  ['0.4.0', '0.5.0', false],
])('a backup of %s is newer than %s: %s', (release, installed, expected) => {
  expect(isNewerRelease(release, installed)).toBe(expected)
})
