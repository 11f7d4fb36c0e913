// The files that 0.3.0 added to a training pod's directory. privacy.ts and masking.ts have more.
import { createHash } from 'node:crypto'
import { mkdir, open, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type * as Indexes from '#data-readers/folders/file-index.ts'
import type * as Stores from '#data-readers/folders/file-store.ts'
import type * as Decoded from '#data-readers/folders/records.ts'
import type * as Personal from '#edge-agent/state-dir/personal-file.ts'
import type * as TrainerState from '#edge-agent/trainer/container/local-state.ts'
import type * as Handover from '#edge-agent/trainer/handover/handover.ts'
import type * as State from '#edge-agent/trainer/outbox/client-state.ts'
import type * as Initial from '#edge-agent/trainer/participant/initial-evaluation.ts'
import type * as Loss from '#edge-agent/trainer/participant/state-loss.ts'
import type * as Blobs from '#federation/wire/blob-files.ts'
import type * as Caches from '#util/cache/record-cache.ts'
import { computeDigest } from '#util/digest.ts'
import type * as Features from '#training/runtime/features/feature-cache.ts'

import { type Formats, type Load, STRICT_LOG } from '../format.ts'
import { compile, LINEAR } from './graphs.ts'
import { CAMPAIGN, METRICS, MODEL_UID, STATISTICS } from './values.ts'

const LIMITS = { maximumBytes: 2 ** 20, reserveBytes: 0 }
const IMAGE = Buffer.from('an image')
const IMAGE_DIGEST = createHash('sha256').update(IMAGE).digest()

const PERSONAL: Personal.PersonalParameters = {
  modelUid: MODEL_UID,
  campaign: CAMPAIGN,
  round: 3,
  versionDigest: 'model',
  tensors: [
    { name: 'down', shape: [1, 2], optional: true },
    { name: 'up', shape: [1, 1] },
  ],
  adapted: [
    { name: 'w', initializer: 'w', shape: [1, 2], transposed: true, scale: 2, down: 'down', up: 'up' },
  ],
  values: Float32Array.of(0.5, -1.5, 2),
}

async function readPersonalFiles(load: Load, folder: string): Promise<object[]> {
  const personal = await load<typeof Personal>('edge-agent/state-dir/personal-file.ts')
  const read = async (file: Personal.PersonalFile): Promise<object> => {
    const { values, ...header } = personal.decodePersonalFile(await readFile(join(folder, file.name)))
    return { previous: file.previous, ...header, values: [...values] }
  }
  return await Promise.all((await personal.listPersonalFiles(folder)).map(read))
}

async function openInitial(load: Load, folder: string): Promise<Initial.InitialEvaluationFile> {
  const initial = await load<typeof Initial>('edge-agent/trainer/participant/initial-evaluation.ts')
  return new initial.InitialEvaluationFile(join(folder, 'initial.json'), CAMPAIGN)
}

async function openLoss(load: Load, folder: string): Promise<Loss.StateLossFile> {
  const { StateLossFile } = await load<typeof Loss>('edge-agent/trainer/participant/state-loss.ts')
  return new StateLossFile(join(folder, 'state-loss.json'), CAMPAIGN)
}

async function openHandover(load: Load, folder: string): Promise<Handover.HandoverState> {
  const { HandoverState } = await load<typeof Handover>('edge-agent/trainer/handover/handover.ts')
  const folders = { folder: join(folder, 'agent'), stateFolder: join(folder, 'state'), blobFolder: folder }
  await mkdir(folders.folder, { recursive: true })
  const owner = { modelUid: MODEL_UID, campaign: CAMPAIGN, everyRound: false, log: STRICT_LOG }
  const state = new HandoverState({ ...folders, ...owner })
  await state.open()
  return state
}

async function openClientState(load: Load, folder: string): Promise<State.ClientState> {
  return new (await load<typeof State>('edge-agent/trainer/outbox/client-state.ts')).ClientState(
    folder,
    CAMPAIGN,
  )
}

async function openFileStore(load: Load, stateDir: string): Promise<Stores.FileStore> {
  return new (await load<typeof Stores>('libraries/data-readers/folders/file-store.ts')).FileStore({
    stateDir,
  })
}

/** Opens the cached records of a data set with one image. */
async function openDecoded(load: Load, folder: string): Promise<Decoded.Records> {
  const { Records } = await load<typeof Decoded>('libraries/data-readers/folders/records.ts')
  const { FileIndex } = await load<typeof Indexes>('libraries/data-readers/folders/file-index.ts')
  const { RecordCache } = await load<typeof Caches>('libraries/util/cache/record-cache.ts')
  const index = FileIndex.create('images', 1)
  index.getDigest(0).set(IMAGE_DIGEST)
  const files = { read: async () => Promise.resolve({ bytes: IMAGE }) }
  const decode = async () => Promise.resolve({ record: Uint8Array.of(10, 20, 30) })
  const codec = { id: 'codec', recordBytes: 3, decode, describe: () => ({}) }
  return new Records(files as never, index, { codec: codec as never, cache: new RecordCache(folder, LIMITS) })
}

async function openFeatures(load: Load, dir: string): Promise<Features.CachedFeatures | undefined> {
  const { FeatureCache } = await load<typeof Features>('libraries/training/runtime/features/feature-cache.ts')
  const content = { preprocessing: 'resize', getDigest: () => IMAGE_DIGEST, getVariant: () => 1 }
  return new FeatureCache({ dir, ...LIMITS }).select('backbone', { ...content, listDigests: () => [] })
}

export const TRAINING_POD_FORMATS: Formats = {
  'initial.json': {
    write: async (load, folder) =>
      (await openInitial(load, folder)).save({ samples: 10, metrics: METRICS, statistics: STATISTICS }, 2),
    read: async (load, folder) => {
      const file = await openInitial(load, folder)
      return { isSentAgain: (await file.take(3)) !== undefined, result: await file.take(2) }
    },
  },
  'state-loss.json': {
    write: async (load, folder) => (await openLoss(load, folder)).save(2),
    read: async (load, folder) => {
      const report = { rows: 1, samples: 1, skipped: {}, notes: [] }
      return { notes: (await (await openLoss(load, folder)).annotate(report)).notes.length }
    },
  },
  '*.personal': {
    write: async (load, folder) => {
      const personal = await load<typeof Personal>('edge-agent/state-dir/personal-file.ts')
      const name = personal.formatPersonalFileName({ round: PERSONAL.round, previous: 1 })
      await writeFile(join(folder, name), personal.encodePersonalFile(PERSONAL))
    },
    read: readPersonalFiles,
  },
  'handover.json': {
    write: async (load, folder) => {
      const { blobFile } = await load<typeof Blobs>('libraries/federation/wire/blob-files.ts')
      const descriptor = Buffer.from(JSON.stringify((await compile(load, LINEAR)).manifest))
      const manifest = { digest: computeDigest(descriptor), size: descriptor.length }
      await writeFile(blobFile(folder, manifest), descriptor)
      await (
        await openHandover(load, folder)
      ).recordAssignment({ graphs: { manifest }, bestRound: 1 } as never)
    },
    // A handover needs the recorded descriptor, and keeps the file of the recorded best round.
    read: async (load, folder) => {
      const state = await openHandover(load, folder)
      const values = new Uint8Array(Float32Array.of(1, 2, 3, 4).buffer)
      await writeFile(join(state.folder, 'own'), values)
      const vector = { name: 'personalModel', file: 'own', digest: computeDigest(values) }
      for (let round = 1; round <= 6; round++) await state.commit('update', round, [vector])
      const [newest] = await readPersonalFiles(load, join(folder, 'agent'))
      return { newest, kept: (await readdir(join(folder, 'agent'))).sort() }
    },
  },
  "a container trainer's state": {
    write: async (load, folder) => {
      const { storeState } = await load<typeof TrainerState>('edge-agent/trainer/container/local-state.ts')
      await writeFile(join(folder, 'output'), 'any bytes')
      await using output = await open(join(folder, 'output'))
      await (await openClientState(load, folder)).commit('update', 2, [await storeState(output, folder)])
    },
    read: async (load, folder) => {
      const { TRAINER_STATE } = await load<typeof TrainerState>('edge-agent/trainer/container/local-state.ts')
      return await readFile(
        (await (await openClientState(load, folder)).vectors())[TRAINER_STATE] ?? '',
        'utf8',
      )
    },
  },
  'files.index and trained.index': {
    write: async (load, folder) => {
      const index = (
        await load<typeof Indexes>('libraries/data-readers/folders/file-index.ts')
      ).FileIndex.create('images', 2)
      index.names.set([11, 12])
      index.stamps.set([21, 22])
      index.getDigest(0).set(IMAGE_DIGEST)
      index.setVerdict(0, {})
      index.setVerdict(1, { reason: 'unreadableFile', detail: 'truncated' })
      const store = await openFileStore(load, folder)
      await store.saveIndex(index)
      await store.pinIndex(3)
      await store.saveTrained(Float64Array.of(11, 31))
    },
    read: async (load, folder) => {
      const store = await openFileStore(load, folder)
      const index = await store.loadIndex('images')
      const files = Array.from(index?.names ?? [], (name, file) => ({
        name,
        stamp: index?.stamps[file],
        digest: index?.getDigest(file).toString('hex'),
        ...index?.getVerdict(file),
      }))
      return { round: index?.header.round, files, trained: [...(await store.loadTrained())] }
    },
  },
  'cached samples': {
    write: async (load, folder) => {
      await (await openDecoded(load, folder)).load(0)
    },
    read: async (load, folder) => [...((await openDecoded(load, folder)).getCached(0) ?? [])],
  },
  'cached features': {
    write: async (load, folder) => (await openFeatures(load, folder))?.put(0, 5, Float32Array.of(0.5, -2)),
    read: async (load, folder) => {
      const features = new Float32Array(2)
      return { isHit: (await openFeatures(load, folder))?.get(0, 5, features), features: [...features] }
    },
  },
}
