// The files that 0.3.0 added to the state directories of the agent, `serve` and `run`, and what it signs and announces.
import { createPrivateKey, createPublicKey } from 'node:crypto'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type * as Offers from '#edge-agent/offers/offer.ts'
import type * as Rollout from '#edge-agent/model-server/store/rollout-record.ts'
import type * as Serving from '#edge-agent/model-server/store/serving-settings.ts'
import type * as Guards from '#edge-agent/standalone/pointer-guard.ts'
import type * as Unsigned from '#edge-agent/standalone/unsigned-file.ts'
import type * as Manifests from '#federation/artifact/manifest.ts'
import type * as Pointers from '#federation/artifact/pointer.ts'
import type * as Layout from '#federation/storage/export-layout.ts'
import { computeDigest } from '#util/digest.ts'
import type * as Runs from '#local/node-switches.ts'

import { FILE, type Formats, type Load, MANIFEST, MODEL, STRICT_LOG } from '../format.ts'
import { openStore } from './earlier.ts'
import { CAMPAIGN, IMPORTS, METRICS, ORIGIN, PRIVACY } from './values.ts'

/** The PKCS #8 form of the Ed25519 key whose seed is zero. */
const KEY_BYTES = Buffer.from('302e020100300506032b657004220420'.padEnd(96, '0'), 'hex')
export const KEY = createPrivateKey({ key: KEY_BYTES, format: 'der', type: 'pkcs8' })
export const TRUSTED = [createPublicKey(KEY)]

const WEIGHTS = Buffer.from('weights')
const TFLITE = Buffer.from('TFL3')
const describe = (bytes: Uint8Array) => ({ digest: computeDigest(bytes), size: bytes.length })

export const VERSION: Manifests.ModelVersionManifest = {
  ...MANIFEST,
  model: describe(WEIGHTS),
  format: 'safetensors',
  tflite: describe(TFLITE),
  parent: FILE.digest,
  metrics: METRICS,
  participants: 3,
  samples: 90,
  campaign: CAMPAIGN,
  round: 3,
  origin: ORIGIN,
  imports: IMPORTS,
  parameterCount: 12,
  privacy: PRIVACY,
}
const POINTER = {
  ...MODEL,
  sequence: 9000,
  version: 2,
  manifest: FILE,
  model: FILE,
  created: MANIFEST.created,
}

export async function signVersion(load: Load, version = VERSION): Promise<Buffer> {
  return (await load<typeof Manifests>('libraries/federation/artifact/manifest.ts')).signManifest(
    version,
    KEY,
  )
}

/** Makes the version the current one in the agent's store, which is the directory `models`. */
export async function installVersion(load: Load, folder: string, version = VERSION): Promise<void> {
  const store = await openStore(load, join(folder, 'models'))
  const envelope = await signVersion(load, version)
  await writeFile(join(folder, 'download'), WEIGHTS)
  await store.stage(version, envelope, join(folder, 'download'))
  await store.activate(version, envelope)
}

async function signPointer(load: Load): Promise<Buffer> {
  return (await load<typeof Pointers>('libraries/federation/artifact/pointer.ts')).signPointer(POINTER, KEY)
}

async function openGuard(load: Load, stateFolder: string): Promise<Guards.PointerGuard> {
  const { PointerGuard } = await load<typeof Guards>('edge-agent/standalone/pointer-guard.ts')
  return await PointerGuard.open({
    stateFolder,
    model: MODEL,
    keys: TRUSTED,
    installed: undefined,
    log: STRICT_LOG,
  })
}

async function ensureKey(load: Load, folder: string): Promise<unknown> {
  const { ensureLocalKey } = await load<typeof Unsigned>('edge-agent/standalone/unsigned-file.ts')
  return (await ensureLocalKey(folder)).export({ format: 'jwk' }).x
}

async function announce(load: Load, folder: string): Promise<string> {
  const { formatAnnouncement, readOffer } = await load<typeof Offers>('edge-agent/offers/offer.ts')
  const readManifest = async () => await readFile(join(folder, 'manifest.json'))
  const offer = await readOffer({ readManifest, readFile: async () => Promise.resolve(TFLITE) }, MODEL)
  return formatAnnouncement(offer, ['coap://gateway/sha256/'])
}

async function announceRun(load: Load, root: string): Promise<void> {
  await mkdir(root)
  const runs = await load<typeof Runs>('cli/libraries/local/node-switches.ts')
  runs.announceRun(root, { folder: '/home/ada/city', nodes: ['edge a'] })
  runs.setSwitch(root, 'edge a', 'off')
}

export const AGENT_FORMATS: Formats = {
  "the agent's rollout.json": {
    write: async (load, folder) => {
      const { writeRolloutState } = await load<typeof Rollout>(
        'edge-agent/model-server/store/rollout-record.ts',
      )
      const state = { candidate: true, attempt: 2, failure: 'most requests failed' }
      await writeRolloutState(await openStore(load, folder), VERSION, state)
    },
    read: async (load, folder) => {
      const { readRolloutState } = await load<typeof Rollout>(
        'edge-agent/model-server/store/rollout-record.ts',
      )
      return await readRolloutState(await openStore(load, folder), VERSION)
    },
  },
  'serving.json': {
    write: async (load, folder) => {
      const { writeSettings } = await load<typeof Serving>(
        'edge-agent/model-server/store/serving-settings.ts',
      )
      await writeSettings(await openStore(load, folder), MODEL, { threads: 3 })
    },
    read: async (load, folder) => {
      const { readThreads } = await load<typeof Serving>('edge-agent/model-server/store/serving-settings.ts')
      return await readThreads(await openStore(load, folder), MODEL, 8)
    },
  },
  'weights/, and a version manifest with origin and privacy': {
    write: async (load, folder) => {
      await installVersion(load, folder)
    },
    // An agent provides its stored version again when it starts. The user's server must still find it afterwards.
    read: async (load, folder) => {
      const { verifyManifest } = await load<typeof Manifests>('libraries/federation/artifact/manifest.ts')
      const store = await openStore(load, join(folder, 'models'))
      const [stored] = await store.candidates(MODEL)
      if (!stored) return undefined
      const manifest = verifyManifest(await store.readManifest(stored), TRUSTED)
      await store.provide(manifest, stored)
      const read = async (name: string) => await readFile(join(folder, 'weights/city/traffic/current', name))
      const provided = await Promise.all(['model.safetensors', 'manifest.json', 'version'].map(read))
      return { manifest, provided: provided.map((bytes) => computeDigest(bytes)) }
    },
  },
  "an export's pointer": {
    write: async (load, folder) => {
      const { POINTER_FILE } = await load<typeof Layout>('libraries/federation/storage/export-layout.ts')
      await writeFile(join(folder, POINTER_FILE), await signPointer(load))
    },
    read: async (load, folder) => {
      const { POINTER_FILE } = await load<typeof Layout>('libraries/federation/storage/export-layout.ts')
      const { verifyPointer } = await load<typeof Pointers>('libraries/federation/artifact/pointer.ts')
      return verifyPointer(await readFile(join(folder, POINTER_FILE)), TRUSTED)
    },
  },
  'pointer.json': {
    write: async (load, folder) => {
      await (await openGuard(load, folder)).accept(await signPointer(load))
    },
    read: async (load, folder) => (await openGuard(load, folder)).last,
  },
  'local-key.pem': {
    write: async (load, folder) => {
      await ensureKey(load, folder)
    },
    read: ensureKey,
  },
  'the announcement to microcontrollers': {
    write: async (load, folder) => {
      await writeFile(join(folder, 'manifest.json'), await signVersion(load))
      await writeFile(join(folder, 'announcement'), await announce(load, folder))
    },
    // Only devices read it, so a collector must keep announcing every value.
    read: async (load, folder) => JSON.parse(await announce(load, folder)) as unknown,
  },
  'run.json': {
    write: async (load, folder) => announceRun(load, join(folder, 'tributary-run-recorded')),
    // The reader omits runs that have ended, so the record gets the identity of this process.
    read: async (load, folder) => {
      const { findRuns, isSwitchedOff } = await load<typeof Runs>('cli/libraries/local/node-switches.ts')
      const own = join(folder, 'own')
      const root = join(folder, 'tributary-run-recorded')
      await announceRun(load, own)
      const read = async (dir: string) =>
        JSON.parse(await readFile(join(dir, 'run.json'), 'utf8')) as Runs.LocalRun
      const { pid, started } = await read(own)
      await writeFile(join(root, 'run.json'), JSON.stringify({ ...(await read(root)), pid, started }))
      return findRuns(folder).map((run) => [
        run.folder,
        run.nodes.filter((node) => isSwitchedOff(root, node)),
      ])
    },
  },
}
