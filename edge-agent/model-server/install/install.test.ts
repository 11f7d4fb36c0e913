// Uses real ONNX Runtime sessions and real signatures; the hub is a map of blobs.
import { generateKeyPairSync } from 'node:crypto'
import { mkdir, mkdtemp, readdir, rm, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { encodeModelDelta } from '#federation/artifact/model-delta.ts'
import { digestHex, computeDigest } from '#util/digest.ts'

import {
  KEYS,
  type PublishOptions,
  type Published,
  largeModel,
  publish,
  scalingModel,
  flip,
  replaceInPayload,
} from '../../testing/published-models.ts'
import { Catalog } from './catalog.ts'
import { CrashLoopGuard } from './crash-loop-guard.ts'
import type { InstallerContext } from './install-version.ts'
import { installModels } from './install.ts'
import { ModelStore } from '../store/store.ts'
import { ModelThread } from '../runtime/model-thread.ts'
import { applyDelta } from '../runtime/delta-process.ts'
import { restoreModels, reloadDeadModels } from './restore.ts'
import { ShadowTrials } from './shadow-trials.ts'
import { ENTRY } from '../../testing/edge-process.ts'

const TRAFFIC = { namespace: 'city', name: 'traffic' }
const never = new AbortController().signal

let folder: string
let blobs: Map<string, Uint8Array>
let context: InstallerContext
let contexts: InstallerContext[]
/** Operations since the last reset: the fetched digests, and the number of smoke tests and loads. */
let work: { fetched: string[]; tried: number; loaded: number }

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'installer-'))
  blobs = new Map()
  contexts = []
  work = { fetched: [], tried: 0, loaded: 0 }
  context = await start()
})

afterEach(async () => {
  for (const { catalog } of contexts) await stopThreads(catalog)
  await rm(folder, { recursive: true })
})

async function stopThreads(catalog: Catalog): Promise<void> {
  for (const { thread } of catalog.all()) await thread.terminate()
}

/** Simulates an agent start: restores the models on disk. */
async function start(keys = [KEYS.publicKey]): Promise<InstallerContext> {
  const downloadFolder = join(folder, 'downloads')
  const store = new ModelStore(join(folder, 'models'))
  const catalog = new Catalog(undefined, keys)
  const started: InstallerContext = {
    store,
    crashGuard: new CrashLoopGuard({ store, circumstances: 'test' }),
    catalog,
    trials: new ShadowTrials({ store, circumstances: 'test', counts: catalog.counts }),
    keys,
    downloadFolder,
    download: async ({ digest }) => {
      const bytes = blobs.get(digest)
      if (!bytes) throw new Error(`the hub has no ${digest}`)
      work.fetched.push(digest)
      await mkdir(downloadFolder, { recursive: true })
      const path = join(downloadFolder, digestHex(digest))
      await writeFile(path, bytes)
      return path
    },
    loader: {
      runGuarded: async (_digest, work) => await work(),
      smokeTest: async () => {
        work.tried += 1
        await Promise.resolve()
      },
      rebuild: applyDelta,
      load: async (bytes) => {
        work.loaded += 1
        return await ModelThread.load(ENTRY, bytes)
      },
    },
    log: pino({ level: process.env['EDGE_TEST_LOG'] ?? 'silent' }),
  }
  contexts.push(started)
  await restoreModels(started)
  return started
}

function offer(options: PublishOptions = {}): Published {
  const published = publish(options)
  blobs.set(published.wanted.manifest.digest, published.envelope)
  blobs.set(published.manifest.model.digest, published.model)
  return published
}

async function install(...published: Published[]): Promise<boolean> {
  return await installModels(
    context,
    published.map(({ wanted }) => wanted),
    never,
  )
}

/** Runs an inference and returns the active version's scaling factor. */
async function servedFactor(from: InstallerContext = context, model = TRAFFIC): Promise<number | undefined> {
  const thread = from.catalog.serving(model)?.thread
  const input = { name: 'x', type: 'float32', shape: [1, 3], data: Float32Array.of(1, 1, 1) } as const
  const outputs = await thread?.run([input], [])
  return (outputs?.[0]?.data as Float32Array | undefined)?.[0]
}

const listVersionDirs = async () =>
  (await readdir(join(folder, 'models/city/traffic'))).filter((name) => /^\d/.test(name)).sort()

describe('installModels', () => {
  it('serves a desired model and reports its digest', async () => {
    const published = offer({ version: 3 })
    expect(await install(published)).toBe(true)
    expect(await servedFactor()).toBe(3)
    expect(context.catalog.report()).toEqual([
      {
        ...TRAFFIC,
        version: 3,
        digest: published.manifest.model.digest,
        failureReason: '',
        failureMessage: '',
        failedVersion: 0,
        details: {
          counts: [],
          heldSinceUnixMs: 0,
          preparedVersion: 0,
          floorUnixMs: Date.parse(published.manifest.created),
        },
      },
    ])
    expect(await readdir(join(folder, 'downloads'))).toEqual([])
  })

  it('serves the model after a restart without the hub', async () => {
    await install(offer({ version: 2 }))
    blobs.clear()
    expect(await servedFactor(await start())).toBe(2)
  })

  it('switches versions atomically while requests continue', async () => {
    const next = offer({ version: 2 })
    await install(offer())
    const installing = install(next).then(() => 'done' as const)
    const answers: (number | undefined)[] = []
    for (;;) {
      answers.push(await servedFactor())
      if ((await Promise.race([installing, Promise.resolve()])) === 'done') break
    }
    answers.push(await servedFactor())
    expect(new Set(answers)).toEqual(new Set([1, 2]))
    expect(answers).toEqual([...answers].sort())
  })

  it('switches back and forth under concurrent load without failing a request', async () => {
    await install(offer())
    let isOver = false
    const answers: (number | undefined)[] = []
    const ask = async (): Promise<void> => {
      while (!isOver || answers.length < 400) answers.push(await servedFactor())
    }
    const switching = async (): Promise<void> => {
      for (const [hour, version] of [2, 1, 2, 1].entries())
        await install(offer({ version, signed: { created: `2026-02-01T0${hour}:00:00.000Z` } }))
    }
    await Promise.all([switching().finally(() => (isOver = true)), ask(), ask(), ask(), ask()])
    expect(new Set(answers)).toEqual(new Set([1, 2]))
  })

  it('keeps only the current and previous versions on disk', async () => {
    for (const version of [1, 2, 3]) await install(offer({ version }))
    expect((await listVersionDirs()).map((name) => name.split('-')[0])).toEqual(['2', '3'])
  })

  it('unloads and deletes a model that is no longer desired', async () => {
    await install(offer(), offer({ name: 'other' }))
    await install(offer({ name: 'other' }))
    expect(await servedFactor()).toBeUndefined()
    expect(await readdir(join(folder, 'models/city'))).toEqual(['other'])
    expect(context.catalog.names()).toEqual([{ namespace: 'city', name: 'other' }])
  })

  it('accepts a signature from any trusted key', async () => {
    const old = generateKeyPairSync('ed25519')
    context = await start([KEYS.publicKey, old.publicKey])
    expect(await install(offer({ key: old.privateKey }))).toBe(true)
  })

  it('reloads a model after its thread dies, without contacting the hub', async () => {
    await install(offer())
    blobs.clear()
    await stopThreads(context.catalog)
    expect(context.catalog.report()).toMatchObject([{ version: 0, digest: '' }])
    await reloadDeadModels(context)
    expect(await servedFactor()).toBe(1)
  })

  const later = { created: '2026-01-02T00:00:00.000Z' }

  it.each([
    { name: 'a lower version number', version: 1 },
    { name: 'the same version number', version: 5 },
  ])('accepts a version after the EdgeModel was recreated: $name', async ({ version }) => {
    await install(offer({ version: 5 }))
    expect(await install(offer({ version, model: scalingModel(7), signed: later }))).toBe(true)
    expect(await servedFactor()).toBe(7)
    expect(await servedFactor(await start())).toBe(7)
  })

  it('serves models with the same name in different namespaces', async () => {
    await install(offer(), offer({ namespace: 'harbour', version: 5 }))
    expect([
      await servedFactor(),
      await servedFactor(context, { namespace: 'harbour', name: 'traffic' }),
    ]).toEqual([1, 5])
  })
})

/** Replaces the offer's blobs, as a compromised or impersonated hub could. */
function tamper(published: Published, change: { envelope?: Uint8Array; model?: Uint8Array }): Published {
  if (change.envelope) blobs.set(published.wanted.manifest.digest, change.envelope)
  if (change.model) blobs.set(published.manifest.model.digest, change.model)
  return published
}

describe('delta updates', async () => {
  const base = largeModel(1)
  const next = largeModel(2)
  const from = computeDigest(base)
  const delta = (await encodeModelDelta(base, next))!
  const damaged = delta.with(-9, delta.at(-9)! ^ 1)

  it.each([
    ['builds the new version from the previous one', { from, delta, wants: 'delta' }],
    ['downloads the full model if the delta is corrupt', { from, delta: damaged, wants: 'delta model' }],
    ['downloads the full model if the hub lacks the delta', { from, delta: undefined, wants: 'model' }],
    ['downloads the full model if the base differs', { from: computeDigest(next), delta, wants: 'model' }],
  ])('%s', async (_, offered) => {
    await install(offer({ model: base }))
    const { wanted, manifest, ...published } = offer({ version: 2, model: next })
    const blob = { digest: computeDigest(offered.delta ?? Buffer.from('gone')), size: delta.length }
    if (offered.delta) blobs.set(blob.digest, offered.delta)
    work.fetched = []
    const deltas = [{ baseDigest: offered.from, blob }]
    expect(await install({ ...published, manifest, wanted: { ...wanted, deltas } })).toBe(true)
    expect(await servedFactor()).toBe(2)
    const names = { [blob.digest]: 'delta', [manifest.model.digest]: 'model' }
    expect(work.fetched.flatMap((digest) => names[digest] ?? []).join(' ')).toBe(offered.wants)
  })
})

describe('rejected versions', () => {
  const cases: { name: string; give: () => Published; reason: string; message: RegExp }[] = [
    {
      name: 'a model with one flipped bit',
      give: () => {
        const offered = offer({ version: 2 })
        return tamper(offered, { model: flip(offered.model, 40) })
      },
      reason: 'DigestMismatch',
      message: /the model has the digest sha256:.*, but its manifest declares sha256:/,
    },
    {
      name: 'a truncated model',
      give: () => {
        const offered = offer({ version: 2 })
        return tamper(offered, { model: offered.model.subarray(0, 50) })
      },
      reason: 'DigestMismatch',
      message: /the model has 50 bytes/,
    },
    {
      name: 'a manifest modified after signing',
      give: () => {
        const offered = offer({ version: 2 })
        return tamper(offered, {
          envelope: replaceInPayload(offered.envelope, '"samples":100', '"samples":999'),
        })
      },
      reason: 'ManifestUntrusted',
      message: /no signature/,
    },
    {
      name: 'a manifest signed with an untrusted key',
      give: () => offer({ version: 2, key: generateKeyPairSync('ed25519').privateKey }),
      reason: 'ManifestUntrusted',
      message: /no signature/,
    },
    {
      name: 'a manifest that is not a signed envelope',
      give: () => tamper(offer({ version: 2 }), { envelope: Buffer.from('{}') }),
      reason: 'ManifestUntrusted',
      message: /malformed/,
    },
    {
      name: 'the signed manifest of another model',
      give: () => offer({ version: 2, signed: { name: 'parking' } }),
      reason: 'ManifestMismatch',
      message: /name parking, expected traffic/,
    },
    {
      name: 'the signed manifest of another namespace',
      give: () => offer({ version: 2, signed: { namespace: 'harbour' } }),
      reason: 'ManifestMismatch',
      message: /namespace harbour, expected city/,
    },
    {
      name: 'an older version under a newer number',
      give: () => offer({ version: 2, signed: { version: 1 } }),
      reason: 'ManifestMismatch',
      message: /version 1, expected 2/,
    },
    {
      name: 'the loaded version number with different bytes',
      give: () => offer({ model: scalingModel(9) }),
      reason: 'VersionConflict',
      message: /version 1 is loaded with digest/,
    },
    {
      name: 'a signed file that is not a model',
      give: () => offer({ version: 2, model: Buffer.from('not a model') }),
      reason: 'ModelUnusable',
      message: /./,
    },
    {
      name: 'a version that the hub does not have',
      give: () => publish({ version: 2 }),
      reason: 'DownloadFailed',
      message: /the hub has no sha256/,
    },
    {
      name: 'an oversized manifest',
      give: () => {
        const { wanted, ...rest } = offer({ version: 2 })
        return { ...rest, wanted: { ...wanted, manifest: { ...wanted.manifest, size: 10_000_000 } } }
      },
      reason: 'DownloadFailed',
      message: /declared size of 10000000 bytes, expected at most 262144/,
    },
  ]
  it.each(cases)(
    'keeps serving the old version when it rejects a new version: $name',
    async ({ give, reason, message }) => {
      const first = offer()
      await install(first)
      const before = await listVersionDirs()
      const offered = give()
      expect(await install(offered)).toBe(false)
      expect(context.catalog.report()).toMatchObject([
        {
          version: 1,
          digest: first.manifest.model.digest,
          failureReason: reason,
          failedVersion: offered.wanted.version,
        },
      ])
      expect(context.catalog.report()[0]?.failureMessage).toMatch(message)
      expect(await servedFactor()).toBe(1)
      expect(await listVersionDirs()).toEqual(before)
      expect(await servedFactor(await start())).toBe(1)
    },
  )

  it('rejects a version lower than the loaded one, even after a restart', async () => {
    await install(offer({ version: 2 }))
    context = await start()
    expect(await install(offer({ version: 1 }))).toBe(false)
    expect(context.catalog.report()).toMatchObject([
      { version: 2, failureReason: 'VersionRollback', failedVersion: 1 },
    ])
    expect(await servedFactor()).toBe(2)
  })

  it('still installs other models when one is rejected', async () => {
    expect(
      await install(offer({ model: Buffer.from('not a model') }), offer({ name: 'other', version: 4 })),
    ).toBe(false)
    expect(await servedFactor(context, { namespace: 'city', name: 'other' })).toBe(4)
  })

  it('clears the failure once a valid version is loaded', async () => {
    await install(offer({ version: 2, model: Buffer.from('not a model') }))
    await install(offer({ version: 3 }))
    expect(context.catalog.report()).toMatchObject([{ version: 3, failureReason: '', failedVersion: 0 }])
  })
})

const LATER = '2026-02-01T00:00:00.000Z'

describe('rollback', () => {
  it('restores the previous version from disk, downloading only its new manifest', async () => {
    for (const version of [1, 2]) await install(offer({ version }))
    work = { fetched: [], tried: 0, loaded: 0 }
    const back = offer({ version: 1, signed: { created: LATER } })
    expect(await install(back)).toBe(true)
    expect(await servedFactor()).toBe(1)
    expect(work).toEqual({ fetched: [back.wanted.manifest.digest], tried: 0, loaded: 1 })
    // Rolling forward again reuses the stored manifest.
    expect(await install(offer({ version: 2 }))).toBe(true)
    expect(await servedFactor()).toBe(2)
    expect(work).toEqual({ fetched: [back.wanted.manifest.digest], tried: 0, loaded: 2 })
  })

  it('adopts a newer manifest for the active version without reloading the model', async () => {
    await install(offer({ version: 2 }))
    const { thread } = context.catalog.serving(TRAFFIC) ?? {}
    const renewed = offer({ version: 2, signed: { created: LATER } })
    expect(await install(renewed)).toBe(true)
    expect(context.catalog.serving(TRAFFIC)?.thread).toBe(thread)
    expect(context.catalog.report()).toMatchObject([
      { version: 2, details: { floorUnixMs: Date.parse(LATER) } },
    ])
    context = await start()
    work.fetched = []
    expect(await install(renewed)).toBe(true)
    expect(work.fetched).toEqual([])
  })

  it('downloads the previous version again if its stored file is corrupt', async () => {
    for (const version of [1, 2]) await install(offer({ version }))
    const name = (await listVersionDirs()).find((folderName) => folderName.startsWith('1-')) ?? ''
    const same = Buffer.alloc(scalingModel(1).byteLength)
    await writeFile(join(folder, 'models/city/traffic', name, 'model.onnx'), same)
    const back = offer({ version: 1, signed: { created: LATER } })
    expect(await install(back)).toBe(false)
    expect(await servedFactor()).toBe(2)
    expect(await install(back)).toBe(true)
    expect(await servedFactor()).toBe(1)
  })
})

describe('staged versions', () => {
  const wait = { slowerThanSeconds: 0, comparedPercent: 0, shadowPercent: 0, confirm: true }
  const withRules = ({ wanted }: Published, rules: typeof wait) =>
    installModels(context, [{ ...wanted, rules }], never)

  it('stages a version and later activates it without the hub', async () => {
    await install(offer())
    const next = offer({ version: 2 })
    expect(await withRules(next, wait)).toBe(true)
    expect(context.catalog.report()).toMatchObject([
      { version: 1, failureReason: '', details: { preparedVersion: 2 } },
    ])
    blobs.clear()
    context = await start()
    expect(await servedFactor()).toBe(1)
    expect(work.tried).toBe(2)
    expect(await withRules(next, { ...wait, confirm: false })).toBe(true)
    expect(await servedFactor()).toBe(2)
    expect(work.tried).toBe(2)
    expect(context.catalog.report()).toMatchObject([{ version: 2, details: { preparedVersion: 0 } }])
  })

  it('deletes a staged version that is no longer desired', async () => {
    const first = offer()
    await install(first)
    await withRules(offer({ version: 2 }), wait)
    await install(first)
    expect(context.catalog.report()).toMatchObject([{ version: 1, details: { preparedVersion: 0 } }])
    expect(await context.store.findStaged(TRAFFIC)).toBeUndefined()
  })

  it('activates a version immediately if no other version is serving', async () => {
    expect(await withRules(offer({ version: 2 }), wait)).toBe(true)
    expect(await servedFactor()).toBe(2)
  })
})

describe('downgrade protection', () => {
  it('rejects an older version even after the model was removed', async () => {
    await install(offer({ version: 2 }))
    expect(await install()).toBe(true)
    context = await start()
    expect(await install(offer({ version: 1 }))).toBe(false)
    expect(context.catalog.report()).toMatchObject([
      {
        version: 0,
        failureReason: 'VersionRollback',
        details: { floorUnixMs: Date.parse('2026-01-01T00:00:00.000Z') },
      },
    ])
    expect(await install(offer({ version: 2 }))).toBe(true)
  })

  it('rejects a higher version that belongs to a deleted EdgeModel with the same name', async () => {
    const gone = { uid: 'gone' }
    await install(offer({ version: 5, signed: gone }))
    const recreated = { uid: 'anew', created: LATER }
    expect(await install(offer({ version: 1, signed: recreated }))).toBe(true)
    expect(await install(offer({ version: 6, signed: gone }))).toBe(false)
    expect(context.catalog.report()).toMatchObject([{ version: 1, failureReason: 'VersionRollback' }])
    // Manifests from release 0.1.0 have no UID.
    expect(await install(offer({ version: 7 }))).toBe(false)
    expect(await servedFactor()).toBe(1)
  })
})

describe('restoreModels', () => {
  const findVersionDir = async (version: number) => {
    const name = (await listVersionDirs()).find((candidate) => candidate.startsWith(`${version}-`))
    return join(folder, 'models/city/traffic', name ?? '')
  }
  const cases: { name: string; spoil: () => Promise<void>; want: number | undefined }[] = [
    {
      name: "the newest version's model was modified",
      spoil: async () => await writeFile(join(await findVersionDir(2), 'model.onnx'), scalingModel(66)),
      want: 1,
    },
    {
      name: "the newest version's model is truncated",
      spoil: async () => await truncate(join(await findVersionDir(2), 'model.onnx'), 20),
      want: 1,
    },
    {
      name: "the newest version's manifest is signed with an untrusted key",
      spoil: async () => {
        const { envelope } = publish({ version: 2, key: generateKeyPairSync('ed25519').privateKey })
        await writeFile(join(await findVersionDir(2), 'manifest.json'), envelope)
      },
      want: 1,
    },
    {
      name: "the newest version's directory holds another version's manifest",
      spoil: async () =>
        await writeFile(join(await findVersionDir(2), 'manifest.json'), publish({ version: 1 }).envelope),
      want: 1,
    },
    {
      name: 'the "current" file is missing',
      spoil: async () => await rm(join(folder, 'models/city/traffic/current')),
      want: 2,
    },
    {
      name: 'the "current" file names a version that does not exist',
      spoil: async () => await writeFile(join(folder, 'models/city/traffic/current'), '../../etc'),
      want: 2,
    },
    {
      name: 'the "current" file names the older version',
      spoil: async () => {
        const older = (await findVersionDir(1)).split('/').at(-1) ?? ''
        await writeFile(join(folder, 'models/city/traffic/current'), older)
      },
      want: 1,
    },
    {
      name: 'every version was modified',
      spoil: async () => {
        for (const version of [1, 2])
          await writeFile(join(await findVersionDir(version), 'model.onnx'), scalingModel(66))
      },
      want: undefined,
    },
    {
      name: 'the store contains stray files',
      spoil: async () => {
        await writeFile(join(folder, 'models/city/stray'), '')
        await writeFile(join(folder, 'models/stray'), '')
      },
      want: 2,
    },
  ]
  it.each(cases)('serves only a verified version when $name', async ({ spoil, want }) => {
    for (const version of [1, 2]) await install(offer({ version }))
    await spoil()
    expect(await servedFactor(await start())).toBe(want)
  })

  it('retries a model that failed to load and leaves a serving model untouched', async () => {
    await install(offer({ version: 2 }))
    const agent = await start([generateKeyPairSync('ed25519').publicKey])
    const later = { ...agent, keys: [KEYS.publicKey] }
    await restoreModels(later)
    expect(await servedFactor(agent)).toBe(2)
    const before = agent.catalog.serving(TRAFFIC)
    await restoreModels(later)
    expect(agent.catalog.serving(TRAFFIC)).toBe(before)
  })

  it('does not serve a model that was signed with an untrusted key', async () => {
    await install(offer())
    expect(await servedFactor(await start([generateKeyPairSync('ed25519').publicKey]))).toBeUndefined()
  })
})

describe('a key that is retired while its version serves', () => {
  const next = generateKeyPairSync('ed25519')
  const later = { created: '2099-01-01T00:00:00.000Z' }

  it.each([
    { name: 'the same version, without loading it again', loaded: { version: 2 }, loads: 0 },
    {
      name: 'the same version, although its signature claimed to be later',
      loaded: { version: 2, signed: later },
      loads: 0,
    },
    { name: 'a lower version than a forged one', loaded: { version: 9, signed: later }, loads: 1 },
    {
      name: 'the real file of a forged version',
      loaded: { version: 2, model: scalingModel(9), signed: later },
      loads: 1,
    },
  ])('keeps serving, counts as absent, and accepts $name', async ({ loaded, loads }) => {
    const keys = [KEYS.publicKey]
    context = await start(keys)
    await install(offer(loaded))
    keys[0] = next.publicKey
    expect(await servedFactor()).toBeDefined()
    expect(context.catalog.report()).toMatchObject([{ version: 0 }])
    work.loaded = 0
    expect(await install(offer({ version: 2, key: next.privateKey }))).toBe(true)
    expect([work.loaded, await servedFactor(), await servedFactor(await start(keys))]).toEqual([loads, 2, 2])
  })
})
