// Pushes, promotions and interrupted imports, on the hub's models without its server.
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { cpSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { CheckedModelPlan } from '#federation/coordinator/plan/plan.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { ModelState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { computeDigest } from '#util/digest.ts'
import { removeTemporaryFiles } from '#util/files/records.ts'
import { file, TAG } from '../../recovery/testing/sources.ts'
import { createFleet, memorySource, tinyCompiler, tinyModel } from '../../testing/fakes.ts'
import { until } from '../../testing/scenario.ts'
import { composePrivacy } from '../lineage-privacy.ts'
import { Models, type ModelsContext } from '../models.ts'
import type { ModelSource } from '../source.ts'
import { buildModelState } from '../model-state.ts'
import type { Model } from '../stored-model.ts'
import { NO_PROVENANCE } from './importer.ts'

const uid = 'e0000000-0000-4000-8000-000000000001'
const PLAN = {
  uid,
  namespace: 'city',
  name: 'traffic',
  storageUri: '',
  digest: '',
  servingNodes: [],
  data: '',
}
const { privateKey: signingKey } = generateKeyPairSync('ed25519')

let root: string
let files: Map<string, Uint8Array>
let opened: Models[]
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'tributary-imports-'))
  files = new Map([0, 1, 2].map((value) => [`${TAG}${value}`, file(value)]))
  opened = []
})
afterEach(async () => {
  for (const models of opened) await models.stop()
  await rm(root, { recursive: true })
})

async function open(volume = 'volume', changes: Partial<ModelsContext> = {}) {
  const blobs = new BlobStore(join(root, volume))
  await blobs.open()
  const models = new Models(join(root, volume), {
    blobs,
    signingKey,
    compiler: tinyCompiler,
    source: memorySource(files),
    fleet: createFleet(),
    clock: { now: () => 0 },
    logger: pino({ level: 'silent' }),
    onChange: () => undefined,
    sweep: () => undefined,
    updateNodes: () => undefined,
    ...changes,
  })
  opened.push(models)
  await models.load()
  const apply = async (plan: Partial<CheckedModelPlan> = {}): Promise<Model> =>
    models.apply({ ...PLAN, ...plan })
  const push = async (bytes: Uint8Array, force = false, to = uid): Promise<[boolean, number]> => {
    const request = { file: await blobs.put(bytes), origin: { type: 'Push' as const }, force }
    const { isNew, version } = await models.importVersion(to, request)
    return [isNew, version.version]
  }
  return { models, blobs, apply, push }
}

const digestsOf = ({ versions }: Model): string[] => versions.map(({ digest }) => digest)
const digests = (...values: number[]): string[] => values.map((value) => computeDigest(file(value)))
const isImported = (model: Model) => (): boolean => buildModelState(model).source?.reason === 'Imported'

describe('a push', () => {
  it('gives a model without a source its first version, and later the next one', async () => {
    const { apply, push } = await open()
    const model = await apply()
    expect(buildModelState(model)).toMatchObject({ phase: Phase.ADMITTING, reason: 'AwaitingPush' })
    expect([await push(file(0)), await push(file(1))]).toEqual([
      [true, 1],
      [true, 2],
    ])
    expect([await push(file(0)), await push(file(0), true)]).toEqual([
      [false, 1],
      [true, 3],
    ])
    expect(buildModelState(model)).toMatchObject({ phase: Phase.READY, parameterCount: 4, source: undefined })
    expect(model.latest?.origin).toEqual({ type: 'Push', digest: digests(0)[0] })
  })

  it.each([
    ['keeps', 'city'],
    ['does not reveal', 'other'],
  ])('%s the guarantee that the file has in another model, in namespace %s', async (_title, namespace) => {
    const { models, blobs, apply, push } = await open()
    const mechanism = { type: 'Nodes', noiseMultiplier: 4 } as const
    const spending = { dataset: 'scans', rounds: 2, delta: 1e-6, mechanism }
    const privacy = composePrivacy(await apply(), { version: 2, base: { version: 1, digest: '' }, spending })
    const provenance = { ...NO_PROVENANCE, privacy }
    await models.importVersion(uid, { file: await blobs.put(file(1)), origin: { type: 'Push' }, provenance })
    const copy = await apply({ uid: randomUUID(), namespace, name: 'copy' })
    await push(file(1), false, copy.plan.uid)
    expect(copy.latest?.privacy?.guarantees[0]?.rounds).toBe(namespace === 'city' ? 2 : undefined)
  })

  it('is not undone by the unchanged source', async () => {
    const { apply, push } = await open()
    const model = await apply({ storageUri: `${TAG}0` })
    await until(isImported(model))
    await push(file(1))
    await apply({ storageUri: `${TAG}0`, threads: 2 })
    expect([digestsOf(model), buildModelState(model).source?.reason]).toEqual([digests(0, 1), 'Imported'])
  })

  it('is compared with a concurrent first push', async () => {
    const { apply, push } = await open()
    await apply()
    const results = await Promise.allSettled([push(file(0)), push(tinyModel(Float32Array.of(1)))])
    expect(results.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected'])
  })

  it('finds its file among the pruned versions', async () => {
    const { apply, push } = await open()
    const model = await apply()
    for (const value of [0, 1]) await push(file(value))
    model.pruned.push(...model.versions.splice(0, 1))
    expect(await push(file(0))).toEqual([false, 1])
  })

  it('is adopted by a restored object without a source', async () => {
    const { apply, push } = await open()
    await apply()
    await push(file(0))
    const restored = await apply({ uid: randomUUID() })
    expect([restored.signedUid, digestsOf(restored)]).toEqual([uid, digests(0)])
  })

  it.each([
    { created: 1000, want: 1000 },
    { created: undefined, want: 5000 },
  ])('keeps its age after a restore, also from a plan without one: $created', async ({ created, want }) => {
    const { apply, push } = await open('volume', { clock: { now: () => 5000 } })
    await apply({ createdUnixMs: created })
    await push(file(0))
    const restored = { uid: randomUUID(), createdUnixMs: 9000 }
    for (const plan of [restored, restored])
      expect(buildModelState(await apply(plan)).createdUnixMs).toBe(want)
  })

  it('continues a model that has lost all its versions, once they are skipped', async () => {
    const { apply, push } = await open()
    const status = { uid, revision: 3, versions: [{ version: 1, digest: digests(0)[0], createdMs: 0 }] }
    await apply({ history: JSON.stringify(status) })
    await expect(push(file(0))).rejects.toMatchObject({ reason: 'ModelRecovering' })
    const model = await apply({ history: JSON.stringify({ ...status, skipVersions: [1] }) })
    expect(buildModelState(model).reason).toBe('AwaitingPush')
    expect(await push(file(0))).toEqual([true, 2])
  })
})

it.each([
  ['was pushed', ''],
  ['came from a tag that has moved since', `${TAG}0`],
])('offers to adopt a first version that %s and only the nodes have', async (_name, storageUri) => {
  const before = await open('lost')
  const first = await before.apply({ storageUri })
  await (storageUri === '' ? before.push(file(0)) : until(isImported(first)))
  files.set(storageUri, file(9))
  const { models, blobs, apply } = await open()
  models.recovery.inventory.set('a', [await before.blobs.read(first.latest?.manifest.digest ?? '')])
  const plan = { uid: randomUUID(), storageUri }
  const model = await apply(plan)
  await until(() => model.pending?.reason === 'AdoptionRequired')
  await apply({ ...plan, history: JSON.stringify({ adopt: uid }) })
  await blobs.put(file(0))
  for (const stored of models.recovery.inventory.listByNode('a'))
    await models.recovery.addUploadedVersion(stored)
  await until(() => buildModelState(model).phase === Phase.READY)
  expect(model.versions).toMatchObject([{ version: 1, digest: digests(0)[0], origin: first.latest?.origin }])
})

describe('a source', () => {
  it('can be corrected after the first one was rejected', async () => {
    files.set(TAG, Buffer.from('text'))
    const { apply } = await open()
    const model = await apply({ storageUri: TAG })
    await until(() => buildModelState(model).phase === Phase.REFUSED)
    await apply({ storageUri: `${TAG}1` })
    await until(() => buildModelState(model).phase === Phase.READY)
    expect(digestsOf(model)).toEqual(digests(1))
  })

  it.each([[[]], [[0]]])(
    'cancels the download of the one it replaces (versions before: %j)',
    async (values) => {
      const started = Promise.withResolvers<undefined>()
      const source: ModelSource = {
        load: async function* (request) {
          if (request.storageUri === `${TAG}1`) {
            started.resolve(undefined)
            await new Promise((resolve) => request.signal.addEventListener('abort', resolve))
          }
          yield* memorySource(files).load(request)
        },
      }
      const { apply } = await open('volume', { source })
      for (const value of values) await until(isImported(await apply({ storageUri: `${TAG}${value}` })))
      await apply({ storageUri: `${TAG}1` })
      await started.promise
      const model = await apply({ storageUri: `${TAG}2` })
      await until(isImported(model))
      expect(digestsOf(model)).toEqual(digests(...values, 2))
    },
  )

  it('becomes exactly one version, even if forced, wherever the hub crashes', async () => {
    const crashes: string[] = []
    let isRecording = false
    const crash = (): void => {
      if (!isRecording) return
      crashes.push(`crash-${crashes.length}`)
      cpSync(join(root, 'volume'), join(root, crashes.at(-1) ?? ''), {
        recursive: true,
        filter: (path) => !path.endsWith('~'),
      })
    }
    const { apply, blobs } = await open('volume', { onChange: crash })
    const put = blobs.put.bind(blobs)
    blobs.put = async (output) => put(output).finally(crash)
    await until(isImported(await apply({ storageUri: `${TAG}0` })))
    isRecording = true
    const next = { storageUri: `${TAG}0`, sourceForce: true }
    await until(isImported(await apply(next)))
    isRecording = false
    const states = new Set<string>()
    for (const volume of crashes) {
      await removeTemporaryFiles(join(root, volume))
      const restarted = await open(volume)
      states.add(String(restarted.models.get(uid)?.versions.length))
      const model = await restarted.apply(next)
      await until(isImported(model))
      expect(digestsOf(model)).toEqual(digests(0, 0))
    }
    expect([...states].sort()).toEqual(['1', '2'])
  })
})

describe('a promotion', () => {
  const STAGING = { uid: randomUUID(), namespace: 'staging', storageUri: `${TAG}1` }

  async function promote(staging: Partial<CheckedModelPlan> | undefined, storageUri: string): Promise<Model> {
    const { apply } = await open(randomUUID())
    if (staging) await until(isImported(await apply({ ...STAGING, ...staging })))
    const model = await apply({ storageUri })
    await until(() => buildModelState(model).phase !== Phase.ADMITTING)
    return model
  }

  it.each([
    ['of the same namespace', { namespace: 'city', name: 'other' }, 'edgemodel://other:1'],
    [
      'that allows the namespace',
      { promotion: { allowedNamespaces: ['city'] } },
      'edgemodel://staging/traffic:1',
    ],
  ])('copies a version of a model %s', async (_name, staging, uri) => {
    const { latest } = await promote(staging, uri)
    expect(latest).toMatchObject({ digest: digests(1)[0], origin: { type: 'Promotion', uri } })
  })

  it('does not reveal whether a model or version exists to a namespace that is not allowed', async () => {
    const describeFailure = async (...args: Parameters<typeof promote>): Promise<unknown> => {
      const { phase, reason, message, versions } = buildModelState(await promote(...args))
      return { phase, reason, message, versions }
    }
    const absent = await describeFailure(undefined, 'edgemodel://staging/traffic:1')
    expect(absent).toMatchObject({ reason: 'PromotionUnavailable', versions: [] })
    expect(await describeFailure({}, 'edgemodel://staging/traffic:1')).toEqual(absent)
    const other = { promotion: { allowedNamespaces: ['harbor'] } }
    expect(await describeFailure(other, 'edgemodel://staging/traffic:9')).toEqual(absent)
  })

  it('waits for a version that does not exist yet', async () => {
    const model = await promote(
      { promotion: { allowedNamespaces: ['city'] } },
      'edgemodel://staging/traffic:9',
    )
    expect(buildModelState(model)).toMatchObject({ phase: Phase.UNREACHABLE, reason: 'VersionNotFound' })
  })
})
