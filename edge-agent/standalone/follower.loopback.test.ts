// Runs the real server and installer against an export in memory, whose downloads the tests control.
import { once } from 'node:events'
import { appendFile, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { beforeEach, expect, it } from 'vitest'

import { getWeightsPath, type HasFormat } from '#federation/artifact/model-format.ts'
import { type ModelPointer, signPointer } from '#federation/artifact/pointer.ts'
import { DigestMismatchError } from '#federation/storage/http/download.ts'
import { digestHex } from '#util/digest.ts'

import type { ServerContext } from '../model-server/install/shadow-models.ts'
import { withServer } from '../model-server/lifecycle.ts'
import { applyOverride } from '../model-server/store/local-override.ts'
import { ENTRY } from '../testing/edge-process.ts'
import { pointTo } from '../testing/pointers.ts'
import { KEYS, publish, type Published, publishWeights } from '../testing/published-models.ts'
import { type ExportReader, followExport } from './export-source.ts'
import { Follower } from './follower.ts'
import { PointerGuard } from './pointer-guard.ts'
import { Status } from './status.ts'

const model = { namespace: 'city', name: 'traffic' }
const [V1, V2, V3] = [1, 2, 3].map((version) => publish({ version })) as [Published, Published, Published]
const BROKEN = publish({ version: 4, model: Buffer.from('not a model') })
const WEIGHTS = publishWeights(5)

class MemoryExport implements ExportReader {
  pointer: Buffer | Error = pointTo(V1, 1)
  checks = 0
  readonly downloads: number[] = []
  /** The version whose download never ends. */
  stalled: number | undefined
  damaged: number | undefined

  async readPointer(): Promise<Buffer> {
    this.checks += 1
    if (this.pointer instanceof Error) throw this.pointer
    return this.pointer
  }

  async readManifest({ version }: { version: number }): Promise<Buffer> {
    return Buffer.from(find(version).envelope)
  }

  async downloadModel({ version, format }: ModelPointer & HasFormat, path: string, signal: AbortSignal) {
    if (format !== find(version).manifest.format) throw new Error('no such file')
    this.downloads.push(version)
    if (version === this.damaged) throw new DigestMismatchError('sha256:a', 'sha256:b')
    if (version !== this.stalled) return writeFile(path, find(version).model)
    await appendFile(`${path}.partial`, 'part ')
    if (!signal.aborted) await once(signal, 'abort')
    signal.throwIfAborted()
  }
}

function find(version: number): Published {
  return [V1, V2, V3, BROKEN, WEIGHTS][version - 1]!
}

let stateFolder: string
let exported: MemoryExport

beforeEach(async () => {
  stateFolder = await mkdtemp(join(tmpdir(), 'follower-'))
  exported = new MemoryExport()
  return async () => await rm(stateFolder, { recursive: true })
})

async function start() {
  const stop = new AbortController()
  const log = pino({ enabled: false })
  const common = { stateFolder, model, keys: [KEYS.publicKey], log, signal: stop.signal }
  const status = new Status(log)
  const started = Promise.withResolvers<ServerContext>()
  const server = { ...common, host: '127.0.0.1', port: 0, threadEntry: ENTRY, softwareVersion: 'test' }
  const running = withServer(server, async (context) => {
    started.resolve(context)
    const guard = await PointerGuard.open({ ...common, installed: undefined })
    const source = followExport(exported, guard, common.keys)
    const options = { ...common, source, status, threads: 1, intervalMs: 10, random: () => 0.99 }
    return await new Follower(context, options).run()
  }).catch(started.reject)
  const { catalog, store } = await started.promise
  return {
    store,
    report: () => catalog.report()[0],
    expectVersion: async (version: number) =>
      await expect.poll(() => catalog.report()[0]?.version).toBe(version),
    expectMetric: async (line: string) =>
      await expect.poll(async () => await status.registry.metrics()).toContain(line),
    [Symbol.asyncDispose]: async () => {
      stop.abort()
      await running
    },
  }
}

it('abandons a stalled download for a rollback, and deletes what it had', async () => {
  await using device = await start()
  await device.expectVersion(1)
  exported.pointer = pointTo(V2, 2)
  await device.expectVersion(2)
  exported.stalled = 3
  exported.pointer = pointTo(V3, 3)
  const listDownloads = async () => await readdir(join(stateFolder, 'downloads'))
  await expect.poll(listDownloads).toContainEqual(expect.stringContaining('.partial'))
  exported.pointer = pointTo(V1, 4)
  await device.expectVersion(1)
  await expect.poll(listDownloads).toEqual([])
  expect(exported.downloads).toEqual([1, 2, 3])
})

it('keeps a partial download across a restart, for the reader to resume', async () => {
  exported.stalled = 1
  const partial = join(stateFolder, 'downloads', `${digestHex(V1.manifest.model.digest)}.partial`)
  for (const starts of [1, 2]) {
    await using device = await start()
    await expect.poll(async () => await readFile(partial, 'utf8')).toBe('part '.repeat(starts))
    expect(device.report()).toBeUndefined()
  }
})

it('tells the reader the format of a safetensors version, and provides its file', async () => {
  exported.pointer = pointTo(WEIGHTS, 1)
  await using device = await start()
  await device.expectVersion(5)
  expect(await readFile(join(stateFolder, getWeightsPath(model)))).toEqual(Buffer.from(WEIGHTS.model))
})

it('keeps the old version if the new one does not load, and downloads the new one only once', async () => {
  await using device = await start()
  await device.expectVersion(1)
  exported.pointer = pointTo(BROKEN, 2)
  await device.expectMetric('tributary_serve_failing{step="install",reason="ModelUnusable"} 1')
  const { checks } = exported
  await expect.poll(() => exported.checks).toBeGreaterThan(checks + 5)
  expect(device.report()).toMatchObject({ version: 1, failedVersion: 4 })
  const pointer = { ...V2.manifest, sequence: 3, manifest: V2.wanted.manifest, model: V3.manifest.model }
  exported.pointer = signPointer(pointer, KEYS.privateKey)
  await device.expectMetric('tributary_serve_failing{step="install",reason="ManifestMismatch"} 1')
  expect(exported.downloads).toEqual([1, 4])
})

it('treats a damaged file as a rejected version, which is retried rarely', async () => {
  exported.damaged = 1
  await using device = await start()
  await device.expectMetric('tributary_serve_failing{step="install",reason="DigestMismatch"} 1')
  const { checks } = exported
  await expect.poll(() => exported.checks).toBeGreaterThan(checks + 10)
  expect(exported.downloads).toEqual([1])
})

it('holds a version on request, and applies the accepted pointer offline after a restart', async () => {
  const override = { path: 'city/traffic', nowMs: 1 }
  {
    await using device = await start()
    await device.expectVersion(1)
    await applyOverride(device.store, { ...override, command: 'hold' })
    exported.pointer = pointTo(V2, 2)
    await expect.poll(() => device.report()?.details?.preparedVersion).toBe(2)
  }
  exported.pointer = new Error('connection refused')
  await using device = await start()
  await device.expectMetric('tributary_serve_failing{step="check",reason="SourceUnavailable"} 1')
  expect(device.report()?.version).toBe(1)
  await applyOverride(device.store, { ...override, command: 'release' })
  await device.expectVersion(2)
})
