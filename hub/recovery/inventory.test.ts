import { generateKeyPairSync, type KeyObject } from 'node:crypto'
import { expect, it } from 'vitest'
import { signManifest } from '#federation/artifact/manifest.ts'
import { Inventory } from './inventory.ts'
import { UploadRequests } from './upload-requests.ts'

const keys = generateKeyPairSync('ed25519')

function sign(version: number, key: KeyObject = keys.privateKey): Buffer {
  const model = { digest: `sha256:${String(version).repeat(64)}`, size: 1 }
  const metadata = { created: '2026-01-01T00:00:00.000Z', metrics: {}, participants: 0, samples: 0 }
  return signManifest({ namespace: 'city', name: 'traffic', version, model, ...metadata }, key)
}

const list = (inventory: Inventory): unknown[] =>
  inventory
    .listByModel('city/traffic')
    .map(({ manifest, nodes, currentOn }) => [manifest.version, [...nodes], [...currentOn]])

it("reports how many manifests it ignored because they were not signed with the hub's key", () => {
  const inventory = new Inventory([keys.publicKey])
  const foreign = sign(9, generateKeyPairSync('ed25519').privateKey)
  expect(inventory.set('a', [foreign, Buffer.from('{'), sign(2)])).toBe(2)
  expect(list(inventory)).toEqual([[2, ['a'], ['a']]])
})

it('removes a version once no node stores it', () => {
  const inventory = new Inventory([keys.publicKey])
  inventory.set('a', [sign(2), sign(1)])
  inventory.set('b', [sign(2)])
  inventory.set('a', [sign(3), sign(2)])
  inventory.remove('b')
  expect(list(inventory)).toEqual([
    [2, ['a'], []],
    [3, ['a'], ['a']],
  ])
})

it('asks one node at a time to upload, moving to the next node after a timeout', () => {
  let nowMs = 0
  const inventory = new Inventory([keys.publicKey])
  const requests = new UploadRequests({ now: () => nowMs })
  for (const node of ['a', 'b']) inventory.set(node, [sign(2)])
  const asked = [0, 29_000, 30_000, 60_000, 89_000, 90_000].map((time) => {
    nowMs = time
    return requests.schedule(inventory.listByModel('city/traffic'))
  })
  expect(asked).toEqual([['a'], [], ['b'], [], [], ['a']])
})

it('takes no version from a site that may not reach its namespace', () => {
  const inventory = new Inventory([keys.publicKey])
  expect(inventory.set('a', [sign(2)], ({ namespace }) => namespace === 'plant')).toBe(1)
  expect(list(inventory)).toEqual([])
})
