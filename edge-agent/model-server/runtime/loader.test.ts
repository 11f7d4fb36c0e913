// Tests that a model is rejected if it needs too much memory or time. Uses real child processes.
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { ensureAddon } from '#kernels/native/build.ts'
import { CrashJournal } from '#util/process/crash-journal.ts'
import { modelBytes, node } from '#training/testdata/models.ts'
import { digestHex } from '#util/digest.ts'

import { KEYS, type Published, publish } from '../../testing/published-models.ts'
import { Catalog } from '../install/catalog.ts'
import { CrashLoopGuard } from '../install/crash-loop-guard.ts'
import type { InstallerContext } from '../install/install-version.ts'
import { installModels } from '../install/install.ts'
import { IsolatedLoader } from './loader.ts'
import { ModelStore } from '../store/store.ts'
import { restoreModels } from '../install/restore.ts'
import { ShadowTrials } from '../install/shadow-trials.ts'

const MIB = 1024 * 1024
const TRAFFIC = { namespace: 'city', name: 'traffic' }
const never = new AbortController().signal

let memoryBytes: number
let folder: string
let blobs: Map<string, Uint8Array>
let started: InstallerContext[]

await ensureAddon()

beforeEach(async () => {
  // The limit covers this whole process, whose size depends on the tests that ran in it before.
  memoryBytes = process.memoryUsage.rss() + 400 * MIB
  folder = await mkdtemp(join(tmpdir(), 'loader-'))
  blobs = new Map()
  started = []
})
afterEach(async () => {
  for (const { catalog } of started) for (const { thread } of catalog.all()) await thread.terminate()
  await rm(folder, { recursive: true })
})

/** Simulates a restarted process: a new loader with a memory limit and the existing journal. */
async function newLoader(): Promise<IsolatedLoader> {
  const entry = new URL('./worker.ts', import.meta.url)
  const journal = await CrashJournal.open(join(folder, 'journal'), () => 0)
  return new IsolatedLoader({ entry, journal, softwareVersion: 'test', memoryBytes })
}

/** Simulates an agent start: restores the models on disk. */
async function start(): Promise<InstallerContext> {
  const store = new ModelStore(join(folder, 'models'))
  const catalog = new Catalog()
  const context: InstallerContext = {
    store,
    crashGuard: new CrashLoopGuard({ store, circumstances: 'test' }),
    catalog,
    trials: new ShadowTrials({ store, circumstances: 'test', counts: catalog.counts }),
    keys: [KEYS.publicKey],
    downloadFolder: join(folder, 'downloads'),
    download: async ({ digest }) => {
      const path = join(folder, 'downloads', digestHex(digest))
      await writeFile(path, blobs.get(digest) ?? '')
      return path
    },
    loader: await newLoader(),
    log: pino({ level: 'silent' }),
  }
  started.push(context)
  await restoreModels(context)
  return context
}

async function install(context: InstallerContext, { wanted, envelope, manifest, model }: Published) {
  blobs.set(wanted.manifest.digest, envelope)
  blobs.set(manifest.model.digest, model)
  return await installModels(context, [wanted], never)
}

/** A model of a few hundred bytes whose constant expands to `bytes` when loaded. */
function expandingModel(bytes: number): Uint8Array {
  return modelBytes({
    nodes: [
      node('ConstantOfShape', ['shape'], 'zeros'),
      node('ReduceSum', ['zeros'], 'sum'),
      node('Add', ['x', 'sum'], 'y'),
    ],
    initializers: { shape: { type: 'int64', shape: [1], data: BigInt64Array.of(BigInt(bytes / 4)) } },
    inputs: [{ name: 'x', type: 'float32', shape: ['n'] }],
  })
}

it('rejects a version whose smoke test times out twice, and suggests more CPU', async () => {
  const entry = new URL('./worker.ts', import.meta.url)
  const journal = await CrashJournal.open(join(folder, 'journal'), () => 0)
  const loader = new IsolatedLoader({ entry, journal, softwareVersion: 'test', memoryBytes, smokeTestMs: 1 })
  const tryOut = async () => await loader.smokeTest('model.onnx', { digest: 'sha256:0', size: 1 }, never)
  await expect(tryOut()).rejects.toMatchObject({ reason: 'LoadInterrupted' })
  await expect(tryOut()).rejects.toMatchObject({
    reason: 'ModelUnusable',
    message: expect.stringMatching(
      /^loading the model failed: it took longer .*agent\.resources\.requests\.cpu/,
    ) as string,
  })
})

it('waits an hour before it retries a smoke test that has failed twice', async () => {
  const entry = pathToFileURL(join(folder, 'dies.mjs'))
  await writeFile(entry, `import { appendFileSync } from 'node:fs'; appendFileSync('${folder}/trials', 'x')`)
  let nowMs = 0
  const journal = await CrashJournal.open(join(folder, 'journal'), () => 0)
  const now = () => nowMs
  const loader = new IsolatedLoader({ entry, journal, softwareVersion: 'test', memoryBytes, now })
  const smokeTestAndCountRuns = async () => {
    const trying = loader.smokeTest('model.onnx', { digest: 'sha256:1', size: 1 }, never)
    await expect(trying).rejects.toMatchObject({ reason: 'ModelUnusable' })
    return (await readFile(join(folder, 'trials'), 'utf8')).length
  }
  expect(await smokeTestAndCountRuns()).toBe(1)
  expect(await smokeTestAndCountRuns()).toBe(2)
  expect(await smokeTestAndCountRuns()).toBe(2)
  nowMs = 3_600_000
  expect(await smokeTestAndCountRuns()).toBe(3)
  expect(await smokeTestAndCountRuns()).toBe(4)
  await loader.forget('sha256:1')
  expect(await smokeTestAndCountRuns()).toBe(5)
})

it.each([
  { signal: 'SIGTERM', reason: 'LoadInterrupted' },
  { signal: 'SIGKILL', reason: 'LoadInterrupted' },
  { signal: 'SIGABRT', reason: 'ModelUnusable' },
])('reports the reason when a smoke test is killed by $signal: $reason', async ({ signal, reason }) => {
  const entry = pathToFileURL(join(folder, 'ends.mjs'))
  await writeFile(entry, `process.kill(process.pid, '${signal}')`)
  const journal = await CrashJournal.open(join(folder, 'journal'), () => 0)
  const loader = new IsolatedLoader({ entry, journal, softwareVersion: 'test', memoryBytes })
  await expect(loader.smokeTest('model.onnx', { digest: 'sha256:1', size: 1 }, never)).rejects.toMatchObject({
    reason,
  })
})

describe('a version that needs too much memory', () => {
  it('rejects the version, names the memory limit and keeps serving the previous version', async () => {
    const agent = await start()
    expect(await install(agent, publish({ version: 1 }))).toBe(true)
    expect(await install(agent, publish({ version: 2, model: expandingModel(1024 * MIB) }))).toBe(false)
    expect(agent.catalog.report()).toMatchObject([
      { version: 1, failureReason: 'ModelUnusable', failedVersion: 2 },
    ])
    expect(agent.catalog.report()[0]?.failureMessage).toMatch(/more memory than the \d+ MiB limit/)
  })

  it('stops loading an installed version that has crashed the server twice', async () => {
    const first = publish({ version: 1 })
    const second = publish({ version: 2 })
    const agent = await start()
    await install(agent, first)
    await install(agent, second)
    for (let crash = 0; crash < 2; crash++) {
      const loader = await newLoader()
      await new Promise<void>((resolve, reject) => {
        const dies = async () => new Promise<never>(() => resolve())
        loader.runGuarded(second.manifest.model.digest, dies).catch(reject)
      })
    }
    const after = await start()
    expect(after.catalog.serving(TRAFFIC)?.manifest.version).toBe(1)
    expect(await install(after, second)).toBe(false)
    expect(after.catalog.report()).toMatchObject([
      { version: 1, failureReason: 'ModelSetAside', failedVersion: 2 },
    ])
    const rules = { slowerThanSeconds: 0, comparedPercent: 0, shadowPercent: 0, confirm: false, attempt: 1 }
    expect(await installModels(after, [{ ...second.wanted, rules }], never)).toBe(true)
    expect(after.catalog.report()).toMatchObject([{ version: 2, failureReason: '' }])
  })
})
