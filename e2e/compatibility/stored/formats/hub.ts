// The files outside the campaigns' directories that 0.3.0 added to the hub's volume, or extended.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'

import type * as Origin from '#federation/artifact/origin.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type * as Partials from '#federation/storage/http/partial-file.ts'
import type * as Pushes from '#hub/api/subresources/spool.ts'
import type * as Exports from '#hub/export/export-record.ts'
import type * as Ledger from '#hub/fleet/node-ledger.ts'
import type * as Downloads from '#hub/models/download-directory.ts'
import type * as Models from '#hub/models/stored-model.ts'
import type * as Deleted from '#hub/recovery/deletions.ts'
import type * as History from '#hub/recovery/history-file.ts'
import type * as Rollout from '#hub/rollout/rollout-file.ts'
import type * as Twins from '#hub/twins/store/roster-files.ts'

import { DAY_MS, FILE, type Formats, ignore, type Load, MODEL, STRICT_LOG } from '../format.ts'
import { blob, CAMPAIGN, IMPORTS, METRICS, MODEL_UID, ORIGIN, PRIVACY } from './values.ts'

const clock = { now: () => DAY_MS, after: () => ignore }
const PROVENANCE = { parentDigest: 'parent', metrics: METRICS, participants: 3, samples: 90 }
const SOURCE = { storageUri: ORIGIN.uri, digest: FILE.digest, revision: 2, force: true }

const HISTORY: Omit<History.HistoryRecord, 'formatVersion'> = {
  uid: MODEL_UID,
  revision: 7,
  fingerprint: 'f1',
  highest: 5,
  awaited: 4,
  lost: [{ version: 4, digest: 'lost', createdMs: 4000 }],
  doubtfulRejections: [2],
  recovered: [3],
  imports: IMPORTS,
  source: { ...FILE, origin: ORIGIN, parameterCount: 12, provenance: { ...PROVENANCE, privacy: PRIVACY } },
  rejectedSource: { sourceId: 'abcd', message: 'too large', memoryBytes: 1024 },
  disputedUid: 'earlier',
  orphanedAtMs: 6000,
  isRetired: true,
}

const PRUNED: VersionRecord = {
  ...PROVENANCE,
  ...blob('weights'),
  version: 1,
  format: 'safetensors',
  createdMs: 1000,
  campaign: '',
  round: 0,
  manifest: blob('first'),
  tfliteOmission: 'no form',
  origin: ORIGIN,
  imports: IMPORTS,
  parameterCount: 12,
  warning: 'no scales',
}
export const KEPT: VersionRecord = {
  ...PROVENANCE,
  ...blob('model'),
  version: 2,
  createdMs: 2000,
  campaign: CAMPAIGN,
  round: 3,
  manifest: blob('second'),
  tflite: blob('tflite'),
  privacy: PRIVACY,
}

const ROLLOUT: Rollout.RolloutRecord = {
  progress: {
    stable: 2,
    previous: [1],
    pinnedAway: 3,
    attempt: 2,
    handled: [{ key: 'retry', problem: 'none' }],
    candidate: {
      version: 4,
      step: 1,
      stepSinceMs: 5000,
      stepKeys: ['a'],
      isRetry: true,
      excused: ['edge-b'],
    },
    refused: [{ version: 3, reason: 'GateFailed', message: 'accuracy', atMs: 4000, isHistory: true }],
    gates: [{ metric: 'errors', verdict: 'Passed', low: 0, high: 0.1, total: 300, value: 0.02, limit: '5%' }],
  },
  baselines: [{ node: 'edge-a', counts: [{ metric: 'errors', bad: 2, total: 50 }] }],
}

const ROSTER = {
  plan: {
    uid: 'profile-1',
    namespace: 'city',
    name: 'gateways',
    digest: 'd1',
    daemonSet: 'collector',
    datasets: [{ name: 'roads', model: 'traffic' }],
    nodes: ['edge-a'],
  },
  roster: [{ node: 'edge-a', dataset: 'roads', devices: ['north', 'south'] }],
}

const PUSH = { namespace: 'city', modelUid: MODEL_UID, user: 'ada', ...FILE }

export async function openHistory(load: Load, folder: string): Promise<History.HistoryFile> {
  const file = new (await load<typeof History>('hub/recovery/history-file.ts')).HistoryFile(folder)
  await file.load()
  return file
}

async function openDeletions(load: Load, folder: string): Promise<Deleted.Deletions> {
  const deletions = new (await load<typeof Deleted>('hub/recovery/deletions.ts')).Deletions(folder)
  await deletions.load()
  return deletions
}

async function openLedger(load: Load, directory: string): Promise<Ledger.NodeLedger> {
  const { NodeLedger } = await load<typeof Ledger>('hub/fleet/node-ledger.ts')
  const ledger = new NodeLedger({ directory, clock, logger: STRICT_LOG })
  await ledger.load()
  return ledger
}

async function openRosters(load: Load, folder: string): Promise<Twins.RosterFiles> {
  const { RosterFiles } = await load<typeof Twins>('hub/twins/store/roster-files.ts')
  return new RosterFiles(folder, STRICT_LOG, () => ROSTER)
}

async function openSpool(load: Load, folder: string): Promise<Pushes.Spool> {
  const { Spool } = await load<typeof Pushes>('hub/api/subresources/spool.ts')
  const spool = new Spool(folder, { clock, freeBytes: async () => Promise.resolve(2 ** 30) })
  await spool.load()
  return spool
}

async function openDownload(load: Load, folder: string): Promise<Partials.PartialFile> {
  const { DownloadDirectory } = await load<typeof Downloads>('hub/models/download-directory.ts')
  const { PartialFile } = await load<typeof Partials>('libraries/federation/storage/http/partial-file.ts')
  const { path } = await (
    await DownloadDirectory.open(join(folder, 'source-downloads'))
  ).acquire([ORIGIN.uri])
  return await PartialFile.open(path, FILE.digest)
}

export const HUB_FORMATS: Formats = {
  'history.json': {
    write: async (load, folder) => {
      const { getSourceId } = await load<typeof Origin>('libraries/federation/artifact/origin.ts')
      const file = await openHistory(load, folder)
      file.update({ ...HISTORY, imports: [...IMPORTS, { sourceId: getSourceId(SOURCE) }] })
      await file.save()
    },
    // The hub imports a source again unless it computes the stored ID for it.
    read: async (load, folder) => {
      const { getSourceId } = await load<typeof Origin>('libraries/federation/artifact/origin.ts')
      return { ...(await openHistory(load, folder)).record, sourceId: getSourceId(SOURCE) }
    },
  },
  'deleted-models.json': {
    write: async (load, folder) =>
      (await openDeletions(load, folder)).add({ uid: MODEL_UID, key: 'city/traffic', digests: ['first'] }),
    read: async (load, folder) => {
      const deletions = await openDeletions(load, folder)
      const versions = ['first', 'other'].filter((digest) => deletions.hasVersion('city/traffic', digest))
      return { hasUid: deletions.has(MODEL_UID), versions }
    },
  },
  "a model's plan, versions and pruned versions": {
    write: async (load, folder) => {
      const model = await (
        await load<typeof Models>('hub/models/stored-model.ts')
      ).Model.create(folder, {
        ...MODEL,
        uid: MODEL_UID,
        storageUri: '',
        digest: '',
        servingNodes: ['edge-a'],
        data: '',
        sourceRevision: 2,
        sourceForce: true,
        promotion: { allowedNamespaces: ['shops'] },
        history: '{"revision":7}',
        threads: 2,
        revisionHistoryLimit: 1,
      })
      const rejection = { reason: 'ModelTooLarge', message: 'too large', memoryBytes: 1024 }
      await model.saveAdmission({ outcome: 'Refused', parameterCount: 12, ...rejection })
      for (const version of [PRUNED, KEPT]) await model.addVersion(version)
      await model.pruneVersions([PRUNED])
    },
    read: async (load, folder) => {
      const model = await (await load<typeof Models>('hub/models/stored-model.ts')).Model.load(folder, 0)
      return (
        model && { plan: model.plan, admission: model.admission, kept: model.versions, pruned: model.pruned }
      )
    },
  },
  'rollout.json with a retry': {
    write: async (load, folder) => {
      const { RolloutFile } = await load<typeof Rollout>('hub/rollout/rollout-file.ts')
      await (await RolloutFile.open(folder)).write(ROLLOUT)
    },
    read: async (load, folder) => {
      const { RolloutFile } = await load<typeof Rollout>('hub/rollout/rollout-file.ts')
      const { progress, baselines } = await RolloutFile.open(folder)
      return { progress, baselines }
    },
  },
  'publishing.json with a pointer': {
    write: async (load, folder) => {
      const { writeDestinations } = await load<typeof Exports>('hub/export/export-record.ts')
      const pointer = { sequence: 9000, manifest: 'second' }
      await writeDestinations(folder, [{ storageUri: 's3://models', pending: [], pointer }])
    },
    read: async (load, folder) =>
      (await load<typeof Exports>('hub/export/export-record.ts')).readDestinations(folder),
  },
  "the hub's nodes.json": {
    write: async (load, folder) => {
      const ledger = await openLedger(load, folder)
      ledger.addBytes('edge-a', 1500)
      ledger.setPower('edge-a', { onMains: true, chargePercent: 40 })
      await ledger.stop()
    },
    read: async (load, folder) => Object.fromEntries((await openLedger(load, folder)).nodes),
  },
  'twins/': {
    write: async (load, folder) => {
      const files = await openRosters(load, folder)
      files.saveSoon(ROSTER.plan.uid)
      await files.stop()
    },
    read: async (load, folder) => (await openRosters(load, folder)).load(),
  },
  'pushes/': {
    write: async (load, folder) => {
      const spool = await openSpool(load, folder)
      await spool.append(await spool.open(PUSH), Buffer.from('start'))
    },
    read: async (load, folder) => {
      const { path, namespace, size, received } = await (await openSpool(load, folder)).open(PUSH)
      return { namespace, size, received, content: await readFile(path, 'utf8') }
    },
  },
  '*.partial.json': {
    write: async (load, folder) => {
      const file = await openDownload(load, folder)
      await file.restart({ digest: FILE.digest, etag: '"v1"' })
      await file.append(Readable.from([Buffer.from('start')]))
    },
    read: async (load, folder) => {
      const { identity, resumeOffset, path } = await openDownload(load, folder)
      return { identity, resumeOffset, content: await readFile(path, 'utf8') }
    },
  },
}
