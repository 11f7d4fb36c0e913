// Uses real sessions. Version 2 reverses the class order of versions 1 and 3, so their predictions disagree.
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { SerialQueue } from '#util/serial-queue.ts'

import { KEYS, publish, scalingModel } from '../../testing/published-models.ts'
import { Catalog } from './catalog.ts'
import { CrashLoopGuard } from './crash-loop-guard.ts'
import { HubSilence } from '../monitoring/hub-silence.ts'
import type { InstallerContext } from './install-version.ts'
import { rollBackFailingCanaries } from './local-rollback.ts'
import { AgentMetrics } from '../monitoring/metrics.ts'
import { ModelStore } from '../store/store.ts'
import { ModelThread } from '../runtime/model-thread.ts'
import { createInferenceApi } from '../http/api.ts'
import { applyOverride } from '../store/local-override.ts'
import { restoreModels } from './restore.ts'
import { ShadowRunner } from '../monitoring/shadow-runner.ts'
import { ShadowTrials } from './shadow-trials.ts'
import { type ServerContext, installAndCompare } from './shadow-models.ts'
import { ENTRY } from '../../testing/edge-process.ts'

const MODEL = { namespace: 'city', name: 'traffic' }
const versions = [1, 2, 3].map((version) =>
  publish({ version, model: scalingModel(version === 2 ? -1 : version) }),
)
/** Comes before version 5. */
const UNTRAINED = 4
versions.push(publish({ version: UNTRAINED, signed: { untrained: ['Weights'] } }), publish({ version: 5 }))

let folder: string
let threads: ModelThread[]
let logged: string

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'version-before-'))
  threads = []
  logged = ''
})
afterEach(async () => {
  for (const thread of threads) await thread.terminate()
  await rm(folder, { recursive: true })
})

function start(memoryLeft = 1e9): ServerContext & InstallerContext {
  const catalog = new Catalog()
  const log = pino({}, { write: (line) => void (logged += line) })
  const store = new ModelStore(join(folder, 'models'))
  return {
    store,
    crashGuard: new CrashLoopGuard({ store, circumstances: 'test' }),
    trials: new ShadowTrials({ store, circumstances: 'test', counts: catalog.counts }),
    catalog,
    silence: new HubSilence(),
    passes: new SerialQueue(),
    shadow: new ShadowRunner({ counts: catalog.counts, log, memoryLeft: () => memoryLeft }),
    keys: [KEYS.publicKey],
    downloadFolder: join(folder, 'downloads'),
    download: async ({ digest }) => {
      await mkdir(join(folder, 'downloads'), { recursive: true })
      const path = join(folder, 'downloads', digest)
      const blobs = versions.flatMap(({ wanted, manifest, envelope, model }) => [
        { digest: wanted.manifest.digest, bytes: envelope },
        { digest: manifest.model.digest, bytes: model },
      ])
      await writeFile(path, blobs.find((blob) => blob.digest === digest)?.bytes ?? '')
      return path
    },
    loader: {
      runGuarded: async (_digest, work) => await work(),
      smokeTest: async () => await Promise.resolve(),
      rebuild: async () => Promise.resolve(),
      load: async (bytes) => {
        const thread = await ModelThread.load(ENTRY, bytes)
        threads.push(thread)
        return thread
      },
    },
    log,
  }
}

async function want(context: ServerContext & InstallerContext, version: number, percents: object = {}) {
  const counting = { slowerThanSeconds: 0, comparedPercent: 100, shadowPercent: 0, ...percents }
  const wanted = versions.filter((published) => published.manifest.version === version)
  const models = wanted.map((published) => ({
    ...published.wanted,
    rules: { ...counting, confirm: false },
  }))
  return await installAndCompare(context, models, new AbortController().signal)
}

async function infer({ catalog, shadow }: ServerContext): Promise<void> {
  const app = createInferenceApi({
    catalog,
    metrics: new AgentMetrics(catalog),
    softwareVersion: '',
    started: () => true,
    maximumBodyBytes: 1e6,
    onInference: (answered) => shadow.mirror(answered),
  })
  const inputs = [{ name: 'x', shape: [2, 3], datatype: 'FP32', data: [1, 2, 3, 1, 1, 1] }]
  const body = JSON.stringify({ inputs })
  expect((await app.request('/v2/models/traffic/infer', { method: 'POST', body })).status).toBe(200)
}

const agreement = ({ catalog }: ServerContext) =>
  catalog.counts.report(MODEL).filter(({ metric }) => metric === 'agreement')
const alive = () => threads.map((thread) => thread.alive)

it('mirrors requests to the previous version, even after a restart', async () => {
  const context = start()
  await want(context, 1)
  await infer(context)
  expect(alive()).toEqual([true])
  await want(context, 2)
  await infer(context)
  const share = { version: 2, metric: 'agreement', bad: 1, total: 2 }
  await expect.poll(() => agreement(context)).toEqual([share])

  const restarted = start()
  await restoreModels(restarted)
  await want(restarted, 2)
  await infer(restarted)
  await expect.poll(() => agreement(restarted)).toEqual([share])
})

it('unloads the shadow model when comparison ends or a new version is installed', async () => {
  const context = start()
  await want(context, 1)
  await want(context, 2)
  expect(alive()).toEqual([false, true, true])
  await want(context, 2)
  expect(threads).toHaveLength(3)
  await want(context, 2, { comparedPercent: 0 })
  expect(alive()).toEqual([false, true, false])
  await want(context, 2)
  await want(context, 3, { comparedPercent: 0 })
  expect(alive()).toEqual([false, false, false, false, true])
})

it('skips the comparison and logs the reason when memory is insufficient', async () => {
  const context = start(0)
  await want(context, 1)
  await want(context, 2)
  await want(context, 2)
  expect(threads).toHaveLength(2)
  expect(
    logged.match(/needs 1 MiB of memory, but only 0 MiB are free; raise agent\.resources/g),
  ).toHaveLength(1)
})

const activeVersion = ({ catalog }: ServerContext) => catalog.serving(MODEL)?.manifest.version

it('never tries a version against an untrained one, compares it with that, or returns to that', async () => {
  const context = start()
  await want(context, UNTRAINED)
  await want(context, 5, { shadowPercent: 100, candidate: true })
  expect([activeVersion(context), alive()]).toEqual([5, [false, true]])
  for (const { manifest } of context.catalog.all())
    context.catalog.counts.add(manifest, 'errorRate', { bad: 20, total: 20 })
  context.silence.recordContact(60)
  await rollBackFailingCanaries(context)
  expect([activeVersion(context), logged.includes('no earlier version can be loaded')]).toEqual([5, true])
})

it('activates the next version once that version has handled 100 shadow requests', async () => {
  const context = start()
  await want(context, 1)
  const shadow = { shadowPercent: 100 }
  expect(await want(context, 2, shadow)).toBe(true)
  await infer(context)
  await expect.poll(() => agreement(context)).toEqual([{ version: 2, metric: 'agreement', bad: 1, total: 2 }])
  await want(context, 2, shadow)
  expect([activeVersion(context), alive()]).toEqual([1, [true, true]])
  const { manifest } = versions[1] as (typeof versions)[number]
  context.catalog.counts.add(manifest, 'errorRate', { bad: 0, total: 99 })
  await want(context, 2, shadow)
  expect(activeVersion(context)).toBe(2)
})

it('rejects the next version if most of its shadow requests fail', async () => {
  const context = start()
  await want(context, 1)
  await want(context, 2, { shadowPercent: 100 })
  const { manifest } = versions[1] as (typeof versions)[number]
  context.catalog.counts.add(manifest, 'errorRate', { bad: 51, total: 100 })
  expect(await want(context, 2, { shadowPercent: 100 })).toBe(false)
  expect(context.catalog.report()).toMatchObject([
    {
      version: 1,
      failedVersion: 2,
      failureReason: 'ModelUnusable',
      failureMessage: 'the version failed 51 of 100 shadow requests',
    },
  ])
})

it('skips the shadow trial when the two versions do not fit in memory together', async () => {
  const context = start(0)
  await want(context, 1)
  await want(context, 2, { shadowPercent: 100 })
  expect(activeVersion(context)).toBe(1)
  await want(context, 2, { shadowPercent: 100 })
  expect(activeVersion(context)).toBe(2)
})

const { manifest: second } = versions[1] as (typeof versions)[number]
const CANARY = { candidate: true }

it('repeats a failed shadow trial when the attempt number increases', async () => {
  const context = start()
  const shadow = { shadowPercent: 100, ...CANARY }
  await want(context, 1)
  await want(context, 2, shadow)
  context.catalog.counts.add(second, 'errorRate', { bad: 100, total: 100 })
  expect(await want(context, 2, shadow)).toBe(false)
  expect(await want(context, 2, { ...shadow, attempt: 1 })).toBe(true)
  expect(context.catalog.report()).toMatchObject([{ version: 1, failureReason: '', details: { counts: [] } }])
  expect(alive()).toEqual([true, false, true])
  context.catalog.counts.add(second, 'errorRate', { bad: 0, total: 100 })
  await want(context, 2, { ...shadow, attempt: 1 })
  expect(activeVersion(context)).toBe(2)
})

describe('local canary rollback', () => {
  const ROLLED_BACK = {
    version: 1,
    failedVersion: 2,
    failureReason: 'ModelFailing',
    failureMessage: expect.stringContaining('failed 11 of its last 20 requests') as string,
  }

  /**
   * Sets up a canary that is healthy for a long time. The server then restarts without the hub, and the canary starts
   * failing.
   */
  async function runFailingCanary({
    rules = CANARY,
    bad = 11,
    total = 20,
    silentSeconds = 30,
    isHeld = false,
  } = {}) {
    const before = start()
    await want(before, 1)
    await want(before, 2, { ...rules, comparedPercent: 0 })
    const context = start()
    await restoreModels(context)
    if (isHeld) await applyOverride(context.store, { command: 'hold', path: 'city/traffic', nowMs: 1 })
    context.catalog.counts.add(second, 'errorRate', { bad: 0, total: 1000 })
    context.catalog.counts.add(second, 'errorRate', { bad, total })
    context.silence.recordContact(silentSeconds)
    await rollBackFailingCanaries(context)
    return context
  }

  it('rolls back a mostly failing canary when the hub is unreachable, and persists the rollback', async () => {
    expect((await runFailingCanary()).catalog.report()).toMatchObject([ROLLED_BACK])
    const restarted = start()
    await restoreModels(restarted)
    expect(restarted.catalog.report()).toMatchObject([ROLLED_BACK])
    expect(await want(restarted, 2, CANARY)).toBe(false)
    expect(restarted.catalog.report()).toMatchObject([ROLLED_BACK])
  })

  it.each([
    { name: 'the hub is reachable', silentSeconds: 0 },
    { name: 'only half of the requests fail', bad: 10 },
    { name: 'there were too few requests', total: 19 },
    { name: 'the rollout is already complete', rules: { candidate: false } },
    { name: 'the model is on hold', isHeld: true },
  ])('does not roll back when $name', async (scenario) => {
    expect((await runFailingCanary(scenario)).catalog.report()).toMatchObject([
      { version: 2, failureReason: '' },
    ])
  })

  it.each([
    { name: 'a retry', rules: { candidate: true, attempt: 1 } },
    { name: 'a pin', rules: { candidate: false } },
  ])('reactivates a rolled-back canary and resets its request counts after $name', async ({ rules }) => {
    const context = await runFailingCanary()
    expect(await want(context, 2, rules)).toBe(true)
    await rollBackFailingCanaries(context)
    expect(context.catalog.report()).toMatchObject([
      { version: 2, failureReason: '', details: { counts: [] } },
    ])
  })

  it('repeats the shadow trial when the canary is retried', async () => {
    const context = await runFailingCanary()
    const retry = { ...CANARY, attempt: 1, shadowPercent: 100 }
    await want(context, 2, retry)
    await infer(context)
    await expect.poll(() => agreement(context)).toMatchObject([{ version: 2, total: 2 }])
    expect(activeVersion(context)).toBe(1)
  })
})
