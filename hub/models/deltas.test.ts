// Tests ModelDeltas with a fake compiler and fake agents.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { ModelDeltaParts } from '#federation/coordinator/compiler.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { ModelDeltas, type ModelDeltasContext, type VersionedModel } from './deltas.ts'

const fakeDigest = (version: number): string => `sha256:${String(version).repeat(64)}`

const versions = [1, 2, 3].map((version): VersionRecord => {
  const blob = { digest: fakeDigest(version), size: 100 }
  const metadata = { parentDigest: '', createdMs: 0, metrics: {}, participants: 1, samples: 1 }
  return { version, ...blob, ...metadata, campaign: 'c', round: version, manifest: blob }
})

let directory: string
let blobs: BlobStore
let loaded: Map<string, number>
let targetVersion: number
let computed: string[]
let notified: string[]
let deltas: ModelDeltas

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-deltas-'))
  blobs = new BlobStore(directory)
  await blobs.open()
  loaded = new Map()
  targetVersion = 3
  computed = []
  notified = []
  deltas = start(async ({ base, next }) => {
    const name = `${base.at(-1)}-${next.at(-1)}`
    computed.push(name)
    return Promise.resolve(Buffer.from(name))
  })
})
afterEach(async () => rm(directory, { recursive: true }))

function start(
  modelDelta: (parts: ModelDeltaParts) => Promise<Buffer | undefined>,
  records = versions,
): ModelDeltas {
  const model: VersionedModel = {
    versions: records,
    agents: {
      of: (node) => {
        const version = loaded.get(node)
        const metadata = { failureReason: '', failureMessage: '', failedVersion: 0, lastReportMs: 0 }
        const record =
          version === undefined ? undefined : { node, version, digest: fakeDigest(version), ...metadata }
        return { record, isConnected: true, details: undefined }
      },
    },
    deleted: new AbortController(),
    getTarget: () => {
      const version = records[targetVersion - 1]
      return version && { version, manifest: version.manifest }
    },
  }
  const compiler: ModelDeltasContext['compiler'] = { modelDelta }
  const logger = pino({ level: 'silent' })
  return new ModelDeltas(model, { blobs, compiler, logger, onChange: (nodes) => notified.push(...nodes) })
}

it('computes one delta for all nodes on the same version and notifies them when it is ready', async () => {
  loaded = new Map([
    ['a', 2],
    ['b', 2],
    ['c', 1],
    ['d', 3],
  ])
  expect(['a', 'b', 'c', 'd', 'new'].flatMap((node) => deltas.getOffers(node))).toEqual([])
  await deltas.stop()
  expect(computed).toEqual(['2-3', '1-3'])
  expect(notified).toEqual(['a', 'b', 'c'])
  const [offer] = deltas.getOffers('a')
  expect(offer?.baseDigest).toBe(fakeDigest(2))
  expect((await blobs.read(offer?.blob?.digest ?? '')).toString()).toBe('2-3')
  expect(deltas.getOffers('b')).toEqual([offer])
})

it('keeps a delta cached for other nodes until the next version is rolled out', async () => {
  loaded = new Map([
    ['a', 1],
    ['b', 1],
    ['later', 1],
  ])
  targetVersion = 2
  for (const node of ['a', 'b']) deltas.getOffers(node)
  await deltas.stop()
  expect(deltas.referencedBlobs()).toHaveLength(1)
  loaded.set('a', 2)
  deltas.onReport('a')
  deltas.forget('b')
  expect(deltas.getOffers('later')).toHaveLength(1)
  expect(computed).toEqual(['1-2'])
  deltas.forget('later')
  targetVersion = 3
  deltas.getOffers('a')
  await deltas.stop()
  expect(computed).toEqual(['1-2', '2-3'])
  expect(deltas.referencedBlobs()).toHaveLength(1)
})

it("reuses a version's quantized deltas only for nodes that serve the deltas' base version", async () => {
  const [first, second, third] = versions as [VersionRecord, VersionRecord, VersionRecord]
  const rounding = { baseDigest: second.digest, manifest: third.manifest, deltas: [first.manifest] }
  const followed: (string[] | undefined)[] = []
  const note = async (parts: ModelDeltaParts): Promise<undefined> => {
    followed.push(parts.rounding && [parts.base, parts.rounding.manifest, ...parts.rounding.deltas])
    return Promise.resolve(undefined)
  }
  deltas = start(note, [first, second, { ...third, rounding }])
  loaded = new Map([
    ['a', 1],
    ['b', 2],
  ])
  for (const node of ['a', 'b']) deltas.getOffers(node)
  await deltas.stop()
  const paths = [second.digest, third.manifest.digest, first.manifest.digest]
  expect(followed).toEqual([undefined, paths.map((digest) => blobs.path(digest))])
})

it('offers a cached delta to an agent that reports later', async () => {
  loaded.set('a', 2)
  deltas.getOffers('a')
  await deltas.stop()
  loaded.set('late', 2)
  deltas.onReport('late')
  deltas.onReport('late')
  expect(notified).toEqual(['a', 'late'])
})

it('computes no delta for a rollback, or for a version that no node needs anymore', async () => {
  loaded.set('a', 3)
  targetVersion = 2
  expect(deltas.getOffers('a')).toEqual([])
  loaded.set('b', 1)
  deltas.getOffers('b')
  deltas.forget('b')
  await deltas.stop()
  expect(computed).toEqual([])
})

it.each([
  ['saves too little', async () => Promise.resolve(undefined)],
  ['fails', async () => Promise.reject(new Error('too little memory'))],
])('falls back to the full file without retrying (the delta %s)', async (_, modelDelta) => {
  let tries = 0
  deltas = start(async () => {
    tries += 1
    return modelDelta()
  })
  for (const node of ['a', 'b']) {
    loaded.set(node, 2)
    expect(deltas.getOffers(node)).toEqual([])
    await deltas.stop()
  }
  expect([tries, notified]).toEqual([1, []])
})
