import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { CheckedModelPlan } from '#federation/coordinator/plan/plan.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { ExportError, type Exporter } from './exported-version.ts'
import { ExportQueue, type ExportedModel } from './queue.ts'

const blob = (name: string) => ({ digest: `sha256:${name.padEnd(64, '0')}`, size: 1 })

const aVersion = (version: number, signed = 'a'): VersionRecord => ({
  ...{ version, ...blob(`${version}`), parentDigest: '', createdMs: 0, manifest: blob(signed) },
  ...{ campaign: '', round: 0, metrics: {}, participants: 0, samples: 0 },
})

const REGISTRY = 'oci://registry.example/models'
const BUCKET = 's3://models'

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'publishing-'))
})
afterEach(async () => rm(directory, { recursive: true }))

type Model = { -readonly [Field in keyof ExportedModel]: ExportedModel[Field] }

const planned = (rolledOut: number, ...storageUris: string[]): CheckedModelPlan => ({
  ...{
    uid: 'uid',
    namespace: 'city',
    name: 'digits',
    storageUri: 'x',
    digest: '',
    servingNodes: [],
    data: '',
  },
  publishing: { storageUris, rolledOut },
})

function aModel(plan: CheckedModelPlan): Model {
  return { directory, plan, versions: [aVersion(1), aVersion(2)], deleted: new AbortController() }
}

/** Loads an export queue with a fake exporter, which records exports and fails for the destinations in `away`. */
async function startQueue(model: ExportedModel, exporter?: Exporter) {
  const copied: string[] = []
  const away = new Set<string>()
  let changed = Promise.withResolvers<undefined>()
  const pauses: (() => void)[] = []
  const copy: Exporter = async (uri, { version }) => {
    if (away.has(uri)) throw new ExportError('PublishFailed', 'away')
    copied.push(`${version} ${uri}`)
    return Promise.resolve(`${uri}:v${version}`)
  }
  const publishing = await ExportQueue.load(model, {
    blobs: new BlobStore(directory),
    exporter: exporter ?? copy,
    clock: {
      now: () => 0,
      after: (_ms, wake) => {
        pauses.push(wake)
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
  return { publishing, copied, away, pauses, until, end }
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
    const waits: Exporter = async (_uri, _version, signal) =>
      new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(new Error('ended'))))
    const hub = await startQueue(aModel(planned(1, REGISTRY)), waits)
    hub.publishing.poke()
    await hub.end()
    expect(hub.publishing.states).toMatchObject([{ next: 1, reason: '' }])
  })
})
