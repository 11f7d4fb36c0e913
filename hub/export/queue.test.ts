import { generateKeyPairSync } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { CheckedModelPlan } from '#federation/coordinator/plan/plan.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { ExportError, type Exporter, type PointerOptions } from './exported-version.ts'
import { ExportQueue, type ExportedModel } from './queue.ts'

const blob = (name: string) => ({ digest: `sha256:${name.padEnd(64, '0')}`, size: 1 })

const aVersion = (version: number, signed = 'a'): VersionRecord => ({
  version,
  ...blob(`${version}`),
  parentDigest: '',
  createdMs: 0,
  manifest: blob(signed),
  campaign: '',
  round: 0,
  metrics: {},
  participants: 0,
  samples: 0,
})

const REGISTRY = 'oci://registry.example/models'
const BUCKET = 's3://models'
const HOUR_MS = 3_600_000

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'publishing-'))
})
afterEach(async () => rm(directory, { recursive: true }))

type Model = { -readonly [Field in keyof ExportedModel]: ExportedModel[Field] }

const planned = (rolledOut: number, ...storageUris: string[]): CheckedModelPlan => ({
  uid: 'uid',
  namespace: 'city',
  name: 'digits',
  storageUri: 'x',
  digest: '',
  servingNodes: [],
  data: '',
  publishing: { storageUris, rolledOut },
})

function aModel(plan: CheckedModelPlan): Model {
  const versions = [aVersion(1), aVersion(2, 'c')]
  const recovery = { isFrozen: false, mayBeOutdated: false }
  const rollout = { base: versions[1], rollout: undefined }
  return {
    directory,
    plan,
    versions,
    lineage: versions,
    ...recovery,
    ...rollout,
    deleted: new AbortController(),
  }
}

/** Loads an export queue with a fake exporter, which records exports and fails for the destinations in `away`. */
async function startQueue(model: ExportedModel, exportVersion?: Exporter['exportVersion']) {
  const copied: string[] = []
  const away = new Set<string>()
  let changed = Promise.withResolvers<undefined>()
  const pauses: (() => void)[] = []
  const checks: (() => void)[] = []
  const pointers: ({ version: number } & Pick<PointerOptions, 'lastSequence' | 'mayLower'>)[] = []
  const movePointer: Exporter['movePointer'] = async (uri, { version }, { lastSequence, mayLower }) => {
    if (away.has(uri) || away.has('pointer')) throw new ExportError('PublishFailed', 'away')
    pointers.push({ version, lastSequence, mayLower })
    return Promise.resolve(lastSequence + 10)
  }
  const copy: Exporter['exportVersion'] = async (uri, { version }) => {
    if (away.has(uri)) throw new ExportError('PublishFailed', 'away')
    copied.push(`${version} ${uri}`)
    return Promise.resolve(`${uri}:v${version}`)
  }
  const publishing = await ExportQueue.load(model, {
    blobs: new BlobStore(directory),
    exporter: { exportVersion: exportVersion ?? copy, movePointer },
    signingKey: generateKeyPairSync('ed25519').privateKey,
    clock: {
      now: () => 0,
      after: (ms, wake) => {
        const timers = ms === HOUR_MS ? checks : pauses
        timers.push(wake)
        changed.resolve(undefined)
        return () => undefined
      },
    },
    logger: pino({ level: 'silent' }),
    onChange: () => changed.resolve(undefined),
  })
  const until = async (condition: () => boolean): Promise<void> => {
    while (!condition()) {
      await changed.promise
      changed = Promise.withResolvers()
    }
  }
  const end = async (): Promise<void> => {
    model.deleted.abort()
    await publishing.stop()
  }
  return { publishing, copied, away, pauses, checks, pointers, until, end }
}

describe('ExportQueue', () => {
  it('rejects a record that a newer release wrote', async () => {
    await writeFile(join(directory, 'publishing.json'), JSON.stringify({ formatVersion: 2, places: [] }))
    await expect(startQueue(aModel(planned(0, REGISTRY)))).rejects.toThrow(
      /publishing\.json: format version 2 /,
    )
  })

  it('exports a rolled-out version to each destination', async () => {
    const model = aModel(planned(0, REGISTRY, BUCKET))
    const hub = await startQueue(model)
    hub.publishing.poke()
    expect(hub.publishing.states).toMatchObject([
      { version: 0, next: 0 },
      { version: 0, next: 0 },
    ])
    model.plan = planned(2, REGISTRY, BUCKET)
    hub.publishing.poke()
    expect(hub.publishing.states).toMatchObject([{ next: 2 }, { next: 2 }])
    await hub.until(() => hub.publishing.states.every(({ version }) => version === 2))
    expect(hub.copied).toEqual([`2 ${REGISTRY}`, `2 ${BUCKET}`])
    await hub.end()
  })

  it('resumes pending exports after a restart without repeating finished exports', async () => {
    const model = aModel(planned(1, REGISTRY, BUCKET))
    const first = await startQueue(model)
    first.away.add(REGISTRY)
    first.publishing.poke()
    await first.until(() => first.pauses.length > 0)
    expect(first.publishing.states).toMatchObject([
      { storageUri: REGISTRY, next: 1, reason: 'PublishFailed', message: 'away' },
      { storageUri: BUCKET, version: 1, next: 0, reason: '', address: `${BUCKET}:v1` },
    ])
    await first.end()

    const second = await startQueue(aModel(planned(2, REGISTRY, BUCKET)))
    second.publishing.poke()
    await second.until(() => second.publishing.states.every(({ version }) => version === 2))
    expect(second.copied).toEqual([`1 ${REGISTRY}`, `2 ${REGISTRY}`, `2 ${BUCKET}`])
    await second.end()
  })

  it('retries a failed export after a backoff', async () => {
    const hub = await startQueue(aModel(planned(1, REGISTRY)))
    hub.away.add(REGISTRY)
    hub.publishing.poke()
    await hub.until(() => hub.pauses.length === 1)
    hub.pauses[0]?.()
    await hub.until(() => hub.pauses.length === 2)
    hub.away.clear()
    hub.pauses[1]?.()
    await hub.until(() => hub.copied.length === 1)
    await hub.end()
  })

  it('reports the newest version again after a delayed export of an older version', async () => {
    const model = aModel(planned(1, REGISTRY))
    let isTaken = true
    const copied: number[] = []
    const hub = await startQueue(model, async (_uri, { version }) => {
      if (version === 1 && isTaken) throw new ExportError('VersionTaken', 'taken')
      copied.push(version)
      return Promise.resolve(`v${version}`)
    })
    hub.publishing.poke()
    await hub.until(() => hub.pauses.length === 1)
    model.plan = planned(2, REGISTRY)
    hub.publishing.poke()
    await hub.until(() => hub.pauses.length === 2)
    expect(hub.publishing.states).toMatchObject([{ version: 2, next: 1, reason: 'VersionTaken' }])
    isTaken = false
    hub.pauses[1]?.()
    await hub.until(() => copied.length === 3)
    expect(copied).toEqual([2, 1, 2])
    await hub.until(() => hub.publishing.states[0]?.version === 2)
    expect(hub.pointers.map(({ version }) => version)).toEqual([2])
    expect(hub.publishing.states).toMatchObject([{ version: 2, next: 0, reason: '', address: 'v2' }])
    await hub.end()
  })

  it('skips the backoff when the destination changes', async () => {
    const model = aModel(planned(1, REGISTRY))
    const hub = await startQueue(model)
    hub.away.add(REGISTRY)
    hub.publishing.poke()
    await hub.until(() => hub.pauses.length === 1)
    model.plan = planned(1, BUCKET)
    hub.publishing.poke()
    await hub.until(() => hub.copied.length === 1)
    expect(hub.publishing.states).toMatchObject([{ storageUri: BUCKET }])
    await hub.end()
  })

  it('exports a version again after its manifest is re-signed', async () => {
    const model = aModel(planned(1, REGISTRY))
    const hub = await startQueue(model)
    hub.publishing.poke()
    await hub.until(() => hub.copied.length === 1)
    model.versions = [aVersion(1, 'b')]
    hub.publishing.poke()
    await hub.until(() => hub.copied.length === 2)
    await hub.end()
  })

  it('stops immediately when its model is deleted', async () => {
    const waits: Exporter['exportVersion'] = async (_uri, _version, signal) =>
      new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(new Error('ended'))))
    const hub = await startQueue(aModel(planned(1, REGISTRY)), waits)
    hub.publishing.poke()
    await hub.end()
    expect(hub.publishing.states).toMatchObject([{ next: 1, reason: '' }])
  })
})

describe('the pointer', () => {
  async function startAtVersion2() {
    const model = aModel(planned(2, REGISTRY))
    const hub = await startQueue(model)
    hub.publishing.poke()
    await hub.until(() => hub.checks.length === 1)
    return { model, hub }
  }

  it('follows a rollback, although the plan still names the rejected version', async () => {
    const { model, hub } = await startAtVersion2()
    model.base = model.versions[0]
    hub.publishing.poke()
    expect(hub.publishing.pendingVersions).toEqual([1, 2])
    await hub.until(() => hub.pointers.length === 2)
    expect(hub.pointers[1]).toEqual({ version: 1, lastSequence: 10, mayLower: true })
    await hub.end()
    expect(hub.publishing.states).toMatchObject([{ version: 1, next: 0, reason: '' }])
  })

  it('does not return to a rejected version when a later one becomes stable', async () => {
    const model = aModel(planned(1, REGISTRY))
    model.rollout = { isPinnedOrRejected: (version) => version === 1, state: undefined }
    const hub = await startQueue(model)
    hub.publishing.poke()
    expect(hub.publishing.states).toMatchObject([{ next: 0 }])
    await hub.end()
  })

  it('is checked again after a restart, with the recorded sequence number, and every hour', async () => {
    await (await startAtVersion2()).hub.end()
    const { hub } = await startAtVersion2()
    hub.checks[0]?.()
    await hub.until(() => hub.pointers.length === 2)
    expect(hub.pointers.map(({ lastSequence }) => lastSequence)).toEqual([10, 20])
    expect(hub.copied).toEqual([])
    await hub.end()
  })

  it.each(['isFrozen', 'mayBeOutdated'] as const)('waits for recovery (%s)', async (state) => {
    const places = [{ storageUri: REGISTRY, pending: [1] }]
    await writeFile(join(directory, 'publishing.json'), JSON.stringify({ places }))
    const model = { ...aModel(planned(1, REGISTRY)), [state]: true }
    const hub = await startQueue(model)
    hub.publishing.poke()
    await hub.until(() => hub.publishing.states[0]?.version === 1)
    await hub.publishing.stop()
    expect(hub.pointers).toEqual([])
    model[state] = false
    hub.publishing.poke()
    await hub.until(() => hub.pointers.length === 1)
    // The hub has recovered version 2, so the plan's version 1 is no rollback.
    expect(hub.pointers).toEqual([{ version: 1, lastSequence: 0, mayLower: false }])
    await hub.end()
  })

  it('is added to an export of release 0.2.0, and a failure to do so is reported', async () => {
    const copied = { version: 2, manifest: blob('c').digest, address: 'v2' }
    const places = [{ storageUri: REGISTRY, pending: [], copied }]
    await writeFile(join(directory, 'publishing.json'), JSON.stringify({ places }))
    const hub = await startQueue(aModel(planned(2, REGISTRY)))
    hub.away.add('pointer')
    hub.publishing.poke()
    await hub.until(() => hub.pauses.length === 1)
    expect(hub.publishing.states).toMatchObject([{ next: 2, message: 'cannot update the pointer: away' }])
    hub.away.clear()
    hub.pauses[0]?.()
    await hub.until(() => hub.checks.length === 1)
    expect(hub.publishing.states).toMatchObject([{ version: 2, next: 0, reason: '' }])
    await hub.end()
  })
})
