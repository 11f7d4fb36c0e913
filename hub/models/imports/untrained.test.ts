// Imports real files. The compiler's jobs run in this process.
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { verifyManifest } from '#federation/artifact/manifest.ts'
import type { Scaling } from '#federation/artifact/untrained.ts'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import type { CheckedModelPlan } from '#federation/coordinator/plan/plan.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { descriptionIn } from '#training/data/data-description.ts'
import { prepareForServing, withCampaignSettings, withLearnedScales } from '#training/data/data.ts'
import { readStoredScales } from '#training/data/stored-scales.ts'
import { modelBytes, node, weight } from '#training/testdata/models.ts'
import { admit } from '../../compiler/admit.ts'
import { createOutputWriter } from '../../compiler/output.ts'
import { compare } from '../../compiler/signature/compare.ts'
import { inspect } from '../../compiler/untrained.ts'
import { TAG } from '../../recovery/testing/sources.ts'
import { createFleet, memorySource, tinyCompiler } from '../../testing/fakes.ts'
import { until } from '../../testing/scenario.ts'
import { buildModelState } from '../model-state.ts'
import { Models } from '../models.ts'
import type { Model } from '../stored-model.ts'
import { putManifest } from '../version-manifests.ts'
import { NO_PROVENANCE } from './importer.ts'

const { privateKey: signingKey, publicKey } = generateKeyPairSync('ed25519')
const ownFile = (name = 'w') =>
  modelBytes({ nodes: [node('MatMul', ['x', name], 'y')], initializers: { [name]: weight(3, 1) } })
const describeColumns = (column: object, others: object = {}): string =>
  JSON.stringify({ columns: ['a', 'b', 'c'].map((name) => ({ name, ...column })), ...others })
const LEARNED = describeColumns(
  { substitute: 0, learnt: { scale: true, substitute: true } },
  { labelScale: { learnt: true } },
)
/** Column c is always 0, so its learned scale equals the placeholder. */
const SURVEY = [4, 5, 0].map((mean) => ({ count: 50, mean, deviation: mean / 2, missing: 0 }))
const TRAINED = withLearnedScales(prepareForServing(ownFile(), LEARNED), LEARNED, SURVEY, SURVEY)
const EXAMPLE = readFileSync(new URL('../../../examples/quickstart/model.onnx', import.meta.url))

let root: string
let opened: Models[]
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'tributary-untrained-'))
  opened = []
})
afterEach(async () => {
  for (const models of opened) await models.stop()
  await rm(root, { recursive: true })
})

async function open(source = ownFile()) {
  const blobs = new BlobStore(root)
  await blobs.open()
  const output = () => createOutputWriter(join(root, randomUUID()))
  const compiler: ModelCompiler = {
    ...tinyCompiler,
    admit: async (model, _signal, data = '', { stable } = {}) =>
      admit({ kind: 'admit', model, data, stable }, output()),
    compare: async (parts) => compare(parts, output()),
    inspect: async (model, data) => inspect({ model, data }),
  }
  const ignore = (): void => undefined
  const models = new Models(root, {
    blobs,
    signingKey,
    compiler,
    source: memorySource(new Map([[TAG, source]])),
    fleet: createFleet(),
    clock: { now: () => 0 },
    logger: pino({ level: 'silent' }),
    onChange: ignore,
    sweep: ignore,
    updateNodes: ignore,
  })
  opened.push(models)
  await models.load()
  const apply = async (plan: Partial<CheckedModelPlan> = {}): Promise<Model> => {
    const identity = { uid: randomUUID(), namespace: 'city', name: 'wear' }
    const model = await models.apply({
      ...identity,
      storageUri: TAG,
      digest: '',
      servingNodes: [],
      data: LEARNED,
      ...plan,
    })
    if (model.plan.storageUri !== '') await until(() => model.admission !== undefined)
    return model
  }
  const push = async ({ plan }: Model, scaling?: Scaling) => {
    const request = { file: await blobs.put(ownFile('v')), origin: { type: 'Push' as const }, scaling }
    return (await models.importVersion(plan.uid, request)).version
  }
  const readSigned = async ({ latest }: Model) =>
    verifyManifest(await blobs.read(latest?.manifest.digest ?? ''), [publicKey]).untrained
  return { models, blobs, apply, push, readSigned }
}

it.each<[string, Uint8Array, Partial<CheckedModelPlan>, string[]]>([
  ["an example's file", EXAMPLE, { data: '' }, ['Weights']],
  ['a file that waits for its scales', ownFile(), {}, ['Scales']],
  ['a file that takes raw values', ownFile(), { sourceScaling: 'None' }, []],
  ['a pulled version with a constant column', TRAINED, {}, []],
  ['Fixed scales that change nothing', ownFile(), { data: describeColumns({ width: 1, substitute: 0 }) }, []],
])('signs what is untrained in a source with %s', async (_name, file, plan, want) => {
  const { apply, readSigned } = await open(file)
  const model = await apply(plan)
  expect(await readSigned(model)).toEqual(want)
  expect(buildModelState(model).versions[0]?.untrained !== undefined).toBe(want.length > 0)
})

it('rejects a file without scales for a trained model, until it is told which ones the file expects', async () => {
  const { apply, push, blobs } = await open(TRAINED)
  const model = await apply()
  await expect(push(model)).rejects.toMatchObject({ reason: 'ScalingUnknown' })
  const { digest, untrained, warning } = await push(model, 'Current')
  const { label, ...stored } = readStoredScales(await blobs.read(digest))
  expect([untrained, warning]).toEqual([[], undefined])
  expect([stored.input(1), label]).toEqual([
    { center: 5, width: 2.5, substitute: 5 },
    { center: 4, width: 2 },
  ])
})

it.each(['Current', 'None'] as const)(
  'keeps the settings for raw values for a file with the scaling %s',
  async (scaling) => {
    const reading = { formatVersion: 1, dataset: { missing: [-9999] } }
    const { apply, push, blobs } = await open(
      withCampaignSettings(TRAINED, { reading: JSON.stringify(reading) }),
    )
    const { digest } = await push(await apply(), scaling)
    expect(descriptionIn(await blobs.read(digest))?.reading).toEqual(reading)
  },
)

it('serves a file that takes raw values, and then has no scales to give', async () => {
  const { apply, push } = await open(TRAINED)
  expect(await push(await apply(), 'None')).toMatchObject({ version: 2, untrained: [] })
  const { apply: applyRaw, push: pushRaw } = await open()
  const raw = await applyRaw({ name: 'raw', sourceScaling: 'None' })
  await expect(pushRaw(raw, 'Current')).rejects.toThrow('version 1 takes raw values')
})

it('lets a file replace one that waits for its scales, and says that it waits too', async () => {
  const { apply, push } = await open()
  const { untrained, warning } = await push(await apply())
  expect(untrained).toEqual(['Scales'])
  expect(warning).toContain('the version answers no requests')
})

it.each([[[]], [['LocalParameters']]])(
  'promotes a trained version that lacks %j as it is',
  async (untrained) => {
    const { models, blobs, apply, readSigned } = await open()
    const staging = await apply({ name: 'staging', storageUri: '' })
    const file = await blobs.put(ownFile())
    const provenance = { ...NO_PROVENANCE, parentDigest: file.digest }
    await models.importVersion(staging.plan.uid, { file, origin: { type: 'Push' }, provenance, untrained })
    expect(await readSigned(await apply({ storageUri: 'edgemodel://staging:1' }))).toEqual(untrained)
  },
)

it('marks an untrained version that an earlier release has imported', async () => {
  const before = await open()
  const model = await before.apply()
  for (const version of model.versions) {
    const record = { ...version, untrained: undefined }
    const manifest = await putManifest({ blobs: before.blobs, signingKey }, model.identity, record)
    await model.replaceVersion({ ...record, manifest })
  }
  await before.models.stop()
  const { models, readSigned } = await open()
  await expect.poll(async () => Promise.all(models.all().map(readSigned))).toEqual([['Scales']])
})
