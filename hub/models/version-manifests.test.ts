import { generateKeyPairSync, type KeyObject } from 'node:crypto'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { verifyManifest } from '#federation/artifact/manifest.ts'
import { nextSigningTime, putManifest, renewManifest, resignManifests } from './version-manifests.ts'
import { Model } from './stored-model.ts'
import { validateModelPlan } from '#federation/coordinator/plan/plan.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { modelPlan } from '../testing/scenario.ts'

const first = generateKeyPairSync('ed25519')
const second = generateKeyPairSync('ed25519')
const logger = pino({ level: 'silent' })

let directory: string
let blobs: BlobStore
let model: Model
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-manifests-'))
  blobs = new BlobStore(directory)
  await blobs.open()
  model = await Model.create(join(directory, 'model'), validateModelPlan(modelPlan()))
  for (const version of [1, 2]) {
    const origin = version === 1 ? { parentDigest: '', campaign: '', round: 0 } : trained
    const metadata = { createdMs: 1_700_000_000_123, metrics: { loss: 0.1 }, participants: 2, samples: 3 }
    const record = { version, digest: `sha256:${'1'.repeat(64)}`, size: 9, ...origin, ...metadata }
    const context = { blobs, signingKey: first.privateKey }
    await model.addVersion({ ...record, manifest: await putManifest(context, model.plan, record) })
  }
})
afterEach(async () => rm(directory, { recursive: true, force: true }))

const trained = { parentDigest: `sha256:${'2'.repeat(64)}`, campaign: 'f', round: 4 }

async function reloadWithKey(signingKey: KeyObject): Promise<Model> {
  const loaded = await Model.load(join(directory, 'model'), 0)
  if (!loaded) throw new Error('failed to load the model')
  await resignManifests([loaded], { blobs, signingKey, logger })
  return loaded
}

async function payloads(of: Model, key: KeyObject): Promise<unknown[]> {
  return Promise.all(
    of.versions.map(async ({ manifest }) => verifyManifest(await blobs.read(manifest.digest), [key])),
  )
}

describe('version manifests', () => {
  it('are unchanged while the signing key stays the same', async () => {
    const before = await readdir(blobs.path('sha256:'))
    expect((await reloadWithKey(first.privateKey)).versions).toEqual(model.versions)
    expect(await readdir(blobs.path('sha256:'))).toEqual(before)
  })

  it('are re-signed once after a key rotation and keep their content', async () => {
    const content = await payloads(model, first.publicKey)
    const renewed = await reloadWithKey(second.privateKey)
    expect(await payloads(renewed, second.publicKey)).toEqual(content)
    const again = await reloadWithKey(second.privateKey)
    expect(again.versions).toEqual(renewed.versions)
    expect(again.referencedBlobs()).toHaveLength(4)
  })

  it('are all re-signed after a crash in the middle of a key rotation', async () => {
    const [, version] = model.versions
    if (!version) throw new Error('unreachable')
    const manifest = await putManifest({ blobs, signingKey: second.privateKey }, model.plan, version)
    await model.replaceVersion({ ...version, manifest })
    const renewed = await reloadWithKey(second.privateKey)
    expect(await payloads(renewed, second.publicKey)).toHaveLength(2)
    expect(renewed.versions[1]?.manifest).toEqual(manifest)
  })

  it('contain the UID of their EdgeModel', async () => {
    const { uid } = model.plan
    expect(await payloads(model, first.publicKey)).toMatchObject([{ uid }, { uid }])
  })
})

describe('signing time', () => {
  const signedMs = 1_700_000_000_123
  const renew = (floorMs: number, nowMs: number) => {
    const record = model.versions[0]
    if (!record) throw new Error('unreachable')
    const context = { blobs, signingKey: first.privateKey, clock: { now: () => nowMs } }
    return renewManifest(context, model, { record, floorMs })
  }

  it('increases even if the clock goes backwards', () => {
    expect(nextSigningTime(model, signedMs + 5)).toBe(signedMs + 5)
    expect(nextSigningTime(model, 0)).toBe(signedMs + 1)
  })

  it.each([
    { name: 'now', floorMs: signedMs, nowMs: signedMs + 5, want: signedMs + 5 },
    {
      name: "just after the agent's manifest",
      floorMs: signedMs + 900,
      nowMs: signedMs,
      want: signedMs + 901,
    },
  ])(
    'is chosen correctly when a version is re-signed for a rollback ($name)',
    async ({ floorMs, nowMs, want }) => {
      const { manifest, renewed } = await renew(floorMs, nowMs)
      expect(renewed?.createdMs).toBe(want)
      expect(manifest).toEqual(model.versions[0]?.manifest)
      const payload = verifyManifest(await blobs.read(renewed?.manifest.digest ?? ''), [first.publicKey])
      expect(payload).toMatchObject({ version: 1, created: new Date(want).toISOString() })
      expect(model.referencedBlobs()).toContain(renewed?.manifest.digest)
      expect(nextSigningTime(model, 0)).toBe(want + 1)
      // The next agent gets the same renewed manifest. This also holds after a restart with a new key.
      expect(await renew(floorMs, nowMs + 99)).toEqual(model.versions[0])
      const again = (await reloadWithKey(second.privateKey)).versions[0]?.renewed
      const signed = verifyManifest(await blobs.read(again?.manifest.digest ?? ''), [second.publicKey])
      expect(signed.created).toBe(new Date(want).toISOString())
    },
  )

  it.each([
    { name: 'the agent has no newer manifest', floorMs: signedMs - 1 },
    { name: 'the agent reports a time more than ten years ahead', floorMs: signedMs + 11 * 365 * 86_400_000 },
  ])('is unchanged ($name)', async ({ floorMs }) => {
    const before = model.versions[0]
    expect(await renew(floorMs, signedMs)).toBe(before)
  })
})
