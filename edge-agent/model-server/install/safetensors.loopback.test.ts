// Runs the real server with real signatures. The test takes the fetcher's place.
import { mkdir, mkdtemp, open, readdir, readFile, readlink, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'

import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { encodeModelDelta } from '#federation/artifact/model-delta.ts'
import { blobFile } from '#federation/wire/blob-files.ts'
import { computeDigest } from '#util/digest.ts'

import { AgentClient } from '../../collector/predictions/agent-client.ts'
import { flip, KEYS, publish, type Published, publishWeights } from '../../testing/published-models.ts'
import { withServer } from '../lifecycle.ts'
import { applyDelta } from '../runtime/delta-process.ts'
import { applyOverride } from '../store/local-override.ts'
import type { DesiredState } from '../sync-protocol.ts'
import { syncOnce } from '../sync-server.ts'
import type { ServerContext } from './shadow-models.ts'
import { ENTRY } from '../../testing/edge-process.ts'

const never = new AbortController().signal
const RULES = { slowerThanSeconds: 0, comparedPercent: 0, shadowPercent: 0, confirm: false }
const V1 = publishWeights(1)
const V2 = publishWeights(2)
const V3 = publishWeights(3)

let stateFolder: string
let mount: string
let address: string
let blobs: Map<string, Uint8Array>
let downloaded: string[]

beforeEach(async () => {
  stateFolder = await mkdtemp(join(tmpdir(), 'tributary-weights-'))
  mount = join(stateFolder, 'weights/city/traffic')
  blobs = new Map()
  downloaded = []
})
afterEach(async () => {
  await rm(stateFolder, { recursive: true })
})

async function withAgent(work: (agent: ServerContext) => Promise<void> | void, keys = [KEYS.publicKey]) {
  const options = {
    stateFolder,
    keys,
    host: '127.0.0.1',
    port: 0,
    softwareVersion: 'test',
    signal: never,
    threadEntry: ENTRY,
    log: pino({ level: 'silent' }),
    onListening: (port: number) => (address = `http://127.0.0.1:${port}`),
  }
  await withServer(options, async (agent) => await work(agent))
}

async function sync(agent: ServerContext, version: Published, more: Partial<DesiredState['models'][0]> = {}) {
  blobs
    .set(version.wanted.manifest.digest, version.envelope)
    .set(version.manifest.model.digest, version.model)
  for (;;) {
    const { missing } = await syncOnce(
      agent,
      { models: [{ ...version.wanted, ...more }], failures: [] },
      never,
    )
    if (missing.length === 0) return agent.catalog.report()[0]
    for (const blob of missing) {
      downloaded.push(blob.digest)
      await writeFile(blobFile(agent.downloadFolder, blob), blobs.get(blob.digest) ?? '')
    }
  }
}

async function expectProvided({ manifest, model, envelope }: Published): Promise<void> {
  const read = async (name: string) => await readFile(join(mount, 'current', name))
  expect((await read('version')).toString()).toBe(`${manifest.version}\n`)
  expect(computeDigest(await read('model.safetensors'))).toBe(computeDigest(model))
  expect(computeDigest(await read('manifest.json'))).toBe(computeDigest(envelope))
}

const corruptCurrent = async ({ model }: Published) =>
  await writeFile(join(mount, 'current/model.safetensors'), flip(model, model.length - 1))

describe('a safetensors version', () => {
  it('is reported as loaded, and replaces the provided one without disturbing a reader', async () => {
    await withAgent(async (agent) => {
      expect(await sync(agent, V1)).toMatchObject({ version: 1, digest: V1.manifest.model.digest })
      await expectProvided(V1)
      await using reader = await open(join(mount, 'current/model.safetensors'))
      const first = await readlink(join(mount, 'current'))
      expect(first).toMatch(/^1-[0-9a-f]{16}$/)
      await sync(agent, V2)
      expect(await readdir(mount)).toContain(first)
      expect(await sync(agent, V3)).toMatchObject({ version: 3, failureReason: '' })
      await expectProvided(V3)
      expect((await readdir(mount)).map((name) => name.split('-')[0])).toEqual(['2', '3', 'current'])
      expect(computeDigest(await reader.readFile())).toBe(V1.manifest.model.digest)
    })
  })

  it("is readable by other users under a strict umask, unlike the agent's store", async () => {
    const umask = process.umask(0o077)
    await withAgent(async (agent) => {
      await sync(agent, V1)
    }).finally(() => process.umask(umask))
    const getMode = async (...parts: string[]) => (await stat(join(...parts))).mode & 0o777
    for (const dir of [join(mount, 'current'), mount, dirname(mount)]) expect(await getMode(dir)).toBe(0o755)
    for (const file of ['model.safetensors', 'manifest.json', 'version'])
      expect(await getMode(mount, 'current', file)).toBe(0o644)
    expect(await getMode(stateFolder, 'models')).toBe(0o700)
  })

  it.each([
    ['a truncated file', publishWeights(2, { model: V2.model.subarray(0, -1) }), 'WeightsInvalid'],
    ['an ONNX file', publish({ version: 2, signed: { format: 'safetensors' } }), 'WeightsInvalid'],
    ['a changed manifest', publishWeights(2, { signed: { name: 'other' } }), 'ManifestMismatch'],
  ])('is rejected if it is %s, and the previous one stays', async (_, version, failureReason) => {
    await withAgent(async (agent) => {
      await sync(agent, V1)
      expect(await sync(agent, version)).toMatchObject({ version: 1, failedVersion: 2, failureReason })
      await expectProvided(V1)
    })
  })

  it('stays out of sight until its window opens, it is confirmed, and the hold ends', async () => {
    await withAgent(async (agent) => {
      const override = async (command: 'hold' | 'release' | 'confirm') =>
        await applyOverride(agent.store, { command, path: 'city/traffic', nowMs: 1 })
      const expectStaged = async (rules: object) => {
        const report = await sync(agent, V2, { rules: { ...RULES, ...rules } })
        expect(report).toMatchObject({ version: 1, details: { preparedVersion: 2 } })
        expect(await readdir(mount)).toHaveLength(2)
        await expectProvided(V1)
      }
      await sync(agent, V1)
      await expectStaged({ window: { opensInSeconds: 60, lastsSeconds: 60 } })
      await expectStaged({ confirm: true })
      await override('confirm')
      await override('hold')
      await expectStaged({ confirm: true })
      await override('release')
      await sync(agent, V2, { rules: { ...RULES, confirm: true } })
      await expectProvided(V2)
    })
  })

  it('waits for no shadow trial and takes no threads', async () => {
    await withAgent(async (agent) => {
      await sync(agent, V1)
      const rules = { ...RULES, shadowPercent: 50, comparedPercent: 10 }
      const report = await sync(agent, V2, { rules, threads: 2 })
      expect(report).toMatchObject({ version: 2, failureReason: '' })
      expect(report?.details?.threads).toBeUndefined()
    })
  })

  it('is rolled back from disk, with the manifest that was signed again', async () => {
    await withAgent(async (agent) => {
      for (const version of [V1, V2]) await sync(agent, version)
      const renewed = publishWeights(1, { signed: { created: '2026-02-01T00:00:00.000Z' } })
      downloaded = []
      await sync(agent, renewed)
      await expectProvided(renewed)
      expect(downloaded).toEqual([renewed.wanted.manifest.digest])
    })
  })

  it.each([true, false])('is built from a delta only if that fits in memory: %s', async (fits) => {
    const delta = (await encodeModelDelta(V1.model, V2.model)) ?? new Uint8Array()
    const blob = { digest: computeDigest(delta), size: delta.length }
    blobs.set(blob.digest, delta)
    await withAgent(async (agent) => {
      expect([agent.loader.canRebuild?.(1e6), agent.loader.canRebuild?.(1e12)]).toEqual([true, false])
      Object.assign(agent.loader, { rebuild: applyDelta, canRebuild: () => fits })
      await sync(agent, V1)
      await sync(agent, V2, { deltas: [{ baseDigest: V1.manifest.model.digest, blob }] })
      await expectProvided(V2)
      expect(downloaded.slice(3)).toEqual([fits ? blob.digest : V2.manifest.model.digest])
    })
  })

  it('is removed with its model, but a mounted directory shows the next one', async () => {
    await mkdir(mount, { recursive: true })
    await using mounted = await open(mount)
    await withAgent(async (agent) => {
      await sync(agent, V1)
      await syncOnce(agent, { models: [], failures: [] }, never)
      expect(await readdir(mount)).toEqual([])
      await sync(agent, V2)
      await expectProvided(V2)
      expect((await stat(mount)).ino).toBe((await mounted.stat()).ino)
    })
  })

  it('is withdrawn when an ONNX version becomes active', async () => {
    await withAgent(async (agent) => {
      Object.assign(agent.loader, { smokeTest: async () => await Promise.resolve() })
      await sync(agent, V1)
      expect(await sync(agent, publish({ version: 2 }))).toMatchObject({ version: 2 })
      expect(await readdir(mount)).toEqual([])
    })
  })
})

describe('after a restart without the hub', () => {
  beforeEach(async () => {
    await withAgent(async (agent) => {
      for (const version of [V1, V2]) await sync(agent, version)
    })
  })

  it('provides the active version again if its directory was deleted', async () => {
    await rm(mount, { recursive: true })
    await withAgent(({ catalog }) => expect(catalog.report()).toMatchObject([{ version: 2 }]))
    await expectProvided(V2)
  })

  it('falls back if the file is corrupt, and then downloads it again', async () => {
    await corruptCurrent(V2)
    await withAgent(async (agent) => {
      await expectProvided(V1)
      expect(await sync(agent, V2)).toMatchObject({ version: 1, failureReason: 'DigestMismatch' })
      expect(await sync(agent, V2)).toMatchObject({ version: 2, failureReason: '' })
      await expectProvided(V2)
    })
  })

  it('provides nothing if no version passes verification', async () => {
    await withAgent(({ catalog }) => expect(catalog.all()).toEqual([]), [])
    expect(await readdir(mount)).toEqual([])
  })

  it('is ready, describes the version, and answers requests for predictions with the path', async () => {
    await withAgent(async () => {
      const path = 'weights/city/traffic/current/model.safetensors'
      for (const route of ['health/ready', 'models/traffic/ready'])
        expect((await fetch(`${address}/v2/${route}`)).status).toBe(200)
      expect(await (await fetch(`${address}/v2/models/traffic`)).json()).toEqual({
        name: 'traffic',
        versions: ['2'],
        platform: 'safetensors',
        inputs: [],
        outputs: [],
        parameters: { path, digest: V2.manifest.model.digest },
      })
      for (const route of ['infer', 'feedback']) {
        const response = await fetch(`${address}/v2/models/traffic/${route}`, { method: 'POST', body: '{}' })
        expect([response.status, await response.text()]).toEqual([400, expect.stringContaining(path)])
      }
      const metrics = await (await fetch(`${address}/metrics`)).text()
      expect(metrics).toContain('tributary_agent_model_version{namespace="city",name="traffic"} 2')
      const request = { model: 'city.traffic', columns: [], sample: [], patienceMs: 60_000 }
      expect(await new AgentClient(address, never).predict(request)).toEqual({
        reason: 'ModelMismatch',
        message: expect.stringContaining('is a safetensors file') as string,
      })
    })
  })
})
