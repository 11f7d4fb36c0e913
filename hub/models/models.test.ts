import { generateKeyPairSync } from 'node:crypto'
import { mkdtemp, readFile, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { ModelRejectedError, type ModelCompiler } from '#federation/coordinator/compiler.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { Model } from './stored-model.ts'
import { Models, type ModelsContext } from './models.ts'
import { createFleet, memorySource, tinyCompiler, tinyModel } from '../testing/fakes.ts'

const uid = 'e0000000-0000-4000-8000-000000000001'
const storageUri = 'configmap://model/model.onnx'
const plan = { uid, namespace: 'city', name: 'traffic', storageUri, digest: '', servingNodes: [], data: '' }
const { privateKey: signingKey } = generateKeyPairSync('ed25519')

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-models-'))
})
afterEach(async () => rm(directory, { recursive: true }))

function openModels(blobs: BlobStore, changes: Partial<ModelsContext>): Models {
  return new Models(directory, {
    blobs,
    signingKey,
    compiler: tinyCompiler,
    source: memorySource(new Map([[storageUri, tinyModel(Float32Array.of(1))]])),
    clock: { now: () => 0 },
    logger: pino({ level: 'silent' }),
    onChange: () => undefined,
    fleet: createFleet(),
    sweep: () => undefined,
    updateNodes: () => undefined,
    ...changes,
  })
}

/** Starts Models with the given compiler memory limit and returns the admission message. */
async function admitWithMemory(memoryBytes: number): Promise<string | undefined> {
  const admit: ModelCompiler['admit'] = async (model) => {
    if (memoryBytes < 200) throw new ModelRejectedError('ModelNotServable', `${memoryBytes}`, memoryBytes)
    return tinyCompiler.admit(model)
  }
  const blobs = new BlobStore(directory)
  await blobs.open()
  const decided = Promise.withResolvers<unknown>()
  const models = openModels(blobs, {
    compiler: { ...tinyCompiler, memoryBytes, admit },
    onChange: (model) => model.admission && decided.resolve(undefined),
  })
  await models.load()
  const model = await models.apply(plan)
  if (!model.admission) await decided.promise
  await models.stop()
  return model.admission?.message
}

it('retries a model that was rejected for lack of memory once more memory is available', async () => {
  expect(await admitWithMemory(100)).toBe('100')
  expect(await admitWithMemory(100)).toBe('100')
  expect(await admitWithMemory(150)).toBe('150')
  expect(await admitWithMemory(200)).toBe('')
})

it('lets a sweep delete other blobs while an admission hangs, but keeps the source file', async () => {
  const blobs = new BlobStore(directory)
  await blobs.open()
  const old = await blobs.put(Buffer.from('of a round that is over'))
  const compiling = Promise.withResolvers<string>()
  const admit: ModelCompiler['admit'] = async (model) => {
    compiling.resolve(model)
    return new Promise(() => undefined)
  }
  const models = openModels(blobs, { compiler: { ...tinyCompiler, admit } })
  await models.apply(plan)
  const file = await compiling.promise
  blobs.sweep(() => new Set())
  expect(await blobs.size(old.digest)).toBeUndefined()
  expect(await readFile(file)).toEqual(tinyModel(Float32Array.of(1)))
  await models.stop()
})

it('reports DiskFull while it retries an admission on a full disk', async () => {
  const blobs = new BlobStore(directory)
  await blobs.open()
  const full = Object.assign(new Error('write'), { code: 'ENOSPC' })
  const compiler = { ...tinyCompiler, admit: async () => Promise.reject(full) }
  const reported = Promise.withResolvers<Model['admissionError']>()
  const models = openModels(blobs, {
    compiler,
    onChange: ({ admissionError: error }) => error && reported.resolve(error),
  })
  await models.apply(plan)
  expect(await reported.promise).toEqual({ reason: 'DiskFull', message: 'the disk of the hub is full' })
  await models.stop()
})

it('does not rewrite the plan when an agent briefly falls behind', async () => {
  const blobs = new BlobStore(directory)
  await blobs.open()
  const models = openModels(blobs, {})
  const planned = (rolledOut: number) => ({
    ...plan,
    publishing: { storageUris: ['oci://registry.example'], rolledOut },
  })
  const model = await models.apply(planned(2))
  const written = await stat(join(model.directory, 'plan.json'))
  await models.apply(planned(0))
  expect(await stat(join(model.directory, 'plan.json'))).toMatchObject({ ino: written.ino })
  await models.apply(planned(3))
  expect(model.plan.publishing?.rolledOut).toBe(3)
  await models.stop()
})
