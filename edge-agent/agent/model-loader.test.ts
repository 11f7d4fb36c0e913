// Uses real child processes to test that models that need too much memory or time are rejected.
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { ensureAddon } from '#kernels/native/build.ts'
import { Journal } from '#federation/process/journal.ts'
import { modelBytes, node } from '#training/testdata/models.ts'
import { digestHex } from '#federation/wire/digest.ts'

import { KEYS, type Published, publish } from '../testing/published.ts'
import { Catalogue } from './catalogue.ts'
import { FirstMinutes } from './first-minutes.ts'
import type { InstallerContext } from './installation.ts'
import { installModels } from './installer.ts'
import { CarefulLoader } from './model-loader.ts'
import { ModelStore } from './model-store.ts'
import { restoreModels } from './restoring.ts'
import { UnseenTrials } from './unseen-trials.ts'

const MIB = 1024 * 1024
const TRAFFIC = { namespace: 'city', name: 'traffic' }
const never = new AbortController().signal
const memoryBytes = process.memoryUsage.rss() + 400 * MIB

let folder: string
let blobs: Map<string, Uint8Array>
let started: InstallerContext[]

await ensureAddon()

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'loader-'))
  blobs = new Map()
  started = []
})
afterEach(async () => {
  for (const { catalogue } of started) for (const { thread } of catalogue.all()) await thread.terminate()
  await rm(folder, { recursive: true })
})

/** Simulates a restarted process: a new loader with a memory limit and the existing journal. */
async function newLoader(): Promise<CarefulLoader> {
  const entry = new URL('./thread.ts', import.meta.url)
  const journal = await Journal.open(join(folder, 'journal'), () => 0)
  return new CarefulLoader({ entry, journal, softwareVersion: 'test', memoryBytes })
}

/** Simulates an agent start: restores the models on disk. */
async function start(): Promise<InstallerContext> {
  const store = new ModelStore(join(folder, 'models'))
  const catalogue = new Catalogue()
  const context: InstallerContext = {
    store,
    firstMinutes: new FirstMinutes({ store, circumstances: 'test' }),
    catalogue,
    trials: new UnseenTrials({ store, circumstances: 'test', counts: catalogue.counts }),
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
function unfolding(bytes: number): Uint8Array {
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
  const entry = new URL('./thread.ts', import.meta.url)
  const journal = await Journal.open(join(folder, 'journal'), () => 0)
  const loader = new CarefulLoader({ entry, journal, softwareVersion: 'test', memoryBytes, trialMs: 1 })
  const tryOut = async () => await loader.tryOut('model.onnx', { digest: 'sha256:0', size: 1 }, never)
  await expect(tryOut()).rejects.toMatchObject({ reason: 'LoadInterrupted' })
  await expect(tryOut()).rejects.toMatchObject({
    reason: 'ModelUnusable',
    message: expect.stringMatching(
      /^loading the model failed: it took longer .*agent\.resources\.requests\.cpu/,
    ) as string,
  })
})

it('retries a twice-failed smoke test after an hour', async () => {
  const entry = pathToFileURL(join(folder, 'dies.mjs'))
  await writeFile(entry, `import { appendFileSync } from 'node:fs'; appendFileSync('${folder}/trials', 'x')`)
  let nowMs = 0
  const journal = await Journal.open(join(folder, 'journal'), () => 0)
  const now = () => nowMs
  const loader = new CarefulLoader({ entry, journal, softwareVersion: 'test', memoryBytes, now })
  const trialsAfterAnother = async () => {
    const trying = loader.tryOut('model.onnx', { digest: 'sha256:1', size: 1 }, never)
    await expect(trying).rejects.toMatchObject({ reason: 'ModelUnusable' })
    return (await readFile(join(folder, 'trials'), 'utf8')).length
  }
  expect(await trialsAfterAnother()).toBe(1)
  expect(await trialsAfterAnother()).toBe(2)
  expect(await trialsAfterAnother()).toBe(2)
  nowMs = 3_600_000
  expect(await trialsAfterAnother()).toBe(3)
  expect(await trialsAfterAnother()).toBe(4)
  await loader.forget('sha256:1')
  expect(await trialsAfterAnother()).toBe(5)
})

it.each([
  { signal: 'SIGTERM', reason: 'LoadInterrupted' },
  { signal: 'SIGKILL', reason: 'LoadInterrupted' },
  { signal: 'SIGABRT', reason: 'ModelUnusable' },
])('reports a smoke test killed by $signal as $reason', async ({ signal, reason }) => {
  const entry = pathToFileURL(join(folder, 'ends.mjs'))
  await writeFile(entry, `process.kill(process.pid, '${signal}')`)
  const journal = await Journal.open(join(folder, 'journal'), () => 0)
  const loader = new CarefulLoader({ entry, journal, softwareVersion: 'test', memoryBytes })
  await expect(loader.tryOut('model.onnx', { digest: 'sha256:1', size: 1 }, never)).rejects.toMatchObject({
    reason,
  })
})

describe('a version that needs too much memory', () => {
  it('is rejected with the memory limit in the message while the previous version keeps serving', async () => {
    const agent = await start()
    expect(await install(agent, publish({ version: 1 }))).toBe(true)
    expect(await install(agent, publish({ version: 2, model: unfolding(1024 * MIB) }))).toBe(false)
    expect(agent.catalogue.report()).toMatchObject([
      { version: 1, failureReason: 'ModelUnusable', failedVersion: 2 },
    ])
    expect(agent.catalogue.report()[0]?.failureMessage).toMatch(/more memory than the \d+ MiB limit/)
  })

  it('is not loaded again after crashing the server twice, even if already installed', async () => {
    const [first, second] = [publish({ version: 1 }), publish({ version: 2 })]
    const agent = await start()
    await install(agent, first)
    await install(agent, second)
    for (let death = 0; death < 2; death++) {
      const loader = await newLoader()
      await new Promise<void>((resolve, reject) => {
        const dies = async () => new Promise<never>(() => resolve())
        loader.guarded(second.manifest.model.digest, dies).catch(reject)
      })
    }
    const after = await start()
    expect(after.catalogue.serving(TRAFFIC)?.manifest.version).toBe(1)
    expect(await install(after, second)).toBe(false)
    expect(after.catalogue.report()).toMatchObject([
      { version: 1, failureReason: 'ModelSetAside', failedVersion: 2 },
    ])
    const rules = { slowerThanSeconds: 0, comparedPercent: 0, shadowPercent: 0, confirm: false, attempt: 1 }
    expect(await installModels(after, [{ ...second.wanted, rules }], never)).toBe(true)
    expect(after.catalogue.report()).toMatchObject([{ version: 2, failureReason: '' }])
  })
})
