// Tests the handover with compiled models, up to the model that the agent builds from it.
import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { applyPersonalParameters } from '#edge-agent/model-server/personal/apply-parameters.ts'
import { decodePersonalFile } from '#edge-agent/state-dir/personal-file.ts'
import { blobFile } from '#federation/wire/blob-files.ts'
import { TrainAssignment } from '#federation/wire/generated/tributary.ts'
import { computeDigest } from '#util/digest.ts'
import { compilePersonalized } from '#training/compiler/personalization.ts'
import { localRanges } from '#training/local-ranges.ts'
import {
  type Personalization,
  publishModel,
  readModel,
  type TrainingConfigurationInput,
  type TrainingManifest,
} from '#training/index.ts'
import { MLP, modelBytes, someNumbers } from '#training/testdata/models.ts'

import { extractLocalParameters, withLocalParameters } from '../onnx/personalization.ts'
import { PERSONAL_MODEL } from '../onnx/state-keys.ts'
import { HandoverState } from './handover.ts'
import { findObsoleteFiles } from './retention.ts'

const MODEL = modelBytes(MLP)
const TRAINING: TrainingConfigurationInput = {
  loss: { type: 'MeanSquaredError' },
  optimizer: { type: 'SGD' },
  batchSize: 2,
}
const ADAPTERS = { adapters: { type: 'LoRA', rank: 1 } }
const local = (...names: string[]): Personalization => ({ type: 'LocalParameters', names })
const toBytes = (values: Float32Array) => new Uint8Array(Float32Array.from(values).buffer)

let root: string
const path = (...names: string[]) => join(root, ...names)
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'handover-'))
  for (const name of ['state', 'blobs', 'handover']) await mkdir(path(name))
})
afterEach(async () => {
  await rm(root, { recursive: true })
})

const openState = () =>
  new HandoverState({
    folder: path('handover'),
    stateFolder: path('state'),
    blobFolder: path('blobs'),
    modelUid: 'model',
    campaign: 'campaign',
    everyRound: false,
    log: pino({ level: 'silent' }),
  })

async function assign(manifest: TrainingManifest, bestRound?: number): Promise<void> {
  const bytes = Buffer.from(JSON.stringify(manifest))
  const blob = { digest: computeDigest(bytes), size: bytes.length }
  await writeFile(blobFile(path('blobs'), blob), bytes)
  await openState().recordAssignment(TrainAssignment.fromPartial({ graphs: { manifest: blob }, bestRound }))
}

/** Each commit uses a new instance, like a pod that has just restarted. */
async function commit(round: number, vectors: Readonly<Record<string, Float32Array>>): Promise<void> {
  const written = []
  for (const [name, values] of Object.entries(vectors)) {
    const file = `${name}.${round}`
    await writeFile(path('state', file), toBytes(values))
    written.push({ name, file, digest: computeDigest(toBytes(values)) })
  }
  await openState().commit(`update ${round}`, round, written)
}

async function compile(personalization: Personalization, training: object = {}) {
  const { shared } = await compilePersonalized(
    readModel(MODEL),
    { ...TRAINING, ...training },
    personalization,
  )
  const { manifest, initialParameters } = shared
  const initial = new Float32Array(Uint8Array.from(initialParameters).buffer)
  const global = Float32Array.from(someNumbers(initial.length, 2))
  for (const { start, end } of localRanges(manifest)) global.set(initial.subarray(start, end), start)
  const trained = Float32Array.from(someNumbers(initial.length, 3))
  const isDitto = personalization.type === 'Ditto'
  const vectors = isDitto ? { [PERSONAL_MODEL]: trained } : extractLocalParameters(manifest, trained)
  await assign(manifest)
  return {
    manifest,
    global,
    vectors,
    own: isDitto ? trained : withLocalParameters(manifest, global, vectors),
  }
}

describe('the handover of personal parameters', () => {
  it.each([
    { name: 'local parameters', personalization: local('b1', 'w2') },
    { name: "Ditto's model", personalization: { type: 'Ditto', lambda: 1 } as const },
    { name: 'a local adapter', personalization: local('w2.lora_*'), training: ADAPTERS },
  ])(
    'lets the agent build the model that the node evaluated: $name',
    async ({ personalization, training }) => {
      const { manifest, global, own, vectors } = await compile(personalization, training)
      await commit(2, vectors)
      const file = path('handover', '2-0.personal')
      const personal = decodePersonalFile(await readFile(file))
      expect(personal).toMatchObject({ modelUid: 'model', campaign: 'campaign', round: 2 })
      expect((await stat(file)).mode & 0o777).toBe(0o644)
      const version = await publishModel(MODEL, manifest, toBytes(global))
      const expected = await publishModel(MODEL, manifest, toBytes(own))
      expect(computeDigest(version)).not.toBe(computeDigest(expected))
      expect(computeDigest(applyPersonalParameters(version, personal))).toBe(computeDigest(expected))
    },
  )

  it('fails, and leaves the state uncommitted, if half of an adapter is local', async () => {
    const { vectors } = await compile(local('w2.lora_B'), ADAPTERS)
    await expect(commit(1, vectors)).rejects.toThrow('list both w2.lora_A and w2.lora_B')
    expect(await openState().isCommitted('update 1', 1)).toBe(false)
  })

  it('keeps the newest rounds and the best one, and ignores repeated and superseded updates', async () => {
    const { manifest, vectors } = await compile(local('b2'))
    await assign(manifest, 3)
    for (const round of [1, 2, 4, 5, 6, 7, 8, 8, 6]) await commit(round, vectors)
    const kept = ['2-1', '4-2', '6-5', '7-6', '8-7'].map((name) => `${name}.personal`)
    expect((await readdir(path('handover'))).sort()).toEqual(kept)
  })

  it('lets training continue if the agent has removed the directory', async () => {
    const { vectors } = await compile(local('b2'))
    await rm(path('handover'), { recursive: true })
    await commit(1, vectors)
    expect(await openState().isCommitted('update 1', 1)).toBe(true)
  })

  it.each([
    { fileBytes: 100, obsolete: [] },
    { fileBytes: 64 * 2 ** 20, obsolete: [1] },
    { fileBytes: 2 ** 30, obsolete: [2, 1] },
  ])(
    'keeps a history of files with $fileBytes bytes if every round is published',
    ({ fileBytes, obsolete }) => {
      const files = [5, 4, 3, 2, 1].map((round) => ({ name: '', round, previous: round - 1 }))
      const found = findObsoleteFiles(files, { everyRound: true, bestRound: undefined, fileBytes })
      expect(found.map(({ round }) => round)).toEqual(obsolete)
    },
  )
})
