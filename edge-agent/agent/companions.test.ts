// Two versions of which one turns the other's order of classes around, over real sessions.
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { afterEach, beforeEach, expect, it } from 'vitest'

import { KEYS, publish, scalingModel } from '../testing/published.ts'
import { Catalogue } from './catalogue.ts'
import { FirstMinutes } from './first-minutes.ts'
import { HubSilence } from './hub-silence.ts'
import type { InstallerContext } from './installation.ts'
import { AgentMetrics } from './metrics.ts'
import { ModelStore } from './model-store.ts'
import { ModelThread } from './model-thread.ts'
import { openInference } from './open-inference.ts'
import { restoreModels } from './restoring.ts'
import { Shadow } from './shadow.ts'
import { UnseenTrials } from './unseen-trials.ts'
import { type ServingContext, installAndCompare } from './companions.ts'

const MODEL = { namespace: 'city', name: 'traffic' }
const versions = [1, 2, 3].map((version) =>
  publish({ version, model: scalingModel(version === 2 ? -1 : version) }),
)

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

function start(memoryLeft = 1e9): ServingContext & InstallerContext {
  const catalogue = new Catalogue()
  const log = pino({}, { write: (line) => void (logged += line) })
  const store = new ModelStore(join(folder, 'models'))
  return {
    store,
    firstMinutes: new FirstMinutes({ store, circumstances: 'test' }),
    trials: new UnseenTrials({ store, circumstances: 'test', counts: catalogue.counts }),
    catalogue,
    silence: new HubSilence(),
    shadow: new Shadow({ counts: catalogue.counts, log, memoryLeft: () => memoryLeft }),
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
      guarded: async (_digest, work) => await work(),
      tryOut: async () => await Promise.resolve(),
      rebuild: async () => Promise.resolve(),
      load: async (bytes) => {
        const thread = await ModelThread.load(new URL('./thread.ts', import.meta.url), bytes)
        threads.push(thread)
        return thread
      },
    },
    log,
  }
}

async function want(context: ServingContext & InstallerContext, version: number, percents: object = {}) {
  const counting = { slowerThanSeconds: 0, comparedPercent: 100, shadowPercent: 0, ...percents }
  const wanted = versions.filter((published) => published.manifest.version === version)
  const models = wanted.map((published) => ({
    ...published.wanted,
    rules: { ...counting, confirm: false },
  }))
  return await installAndCompare(context, models, new AbortController().signal)
}

async function ask({ catalogue, shadow }: ServingContext): Promise<void> {
  const app = openInference({
    catalogue,
    metrics: new AgentMetrics(catalogue),
    softwareVersion: '',
    started: () => true,
    maximumBodyBytes: 1e6,
    onAnswer: (answered) => shadow.offer(answered),
  })
  const inputs = [{ name: 'x', shape: [2, 3], datatype: 'FP32', data: [1, 2, 3, 1, 1, 1] }]
  const body = JSON.stringify({ inputs })
  expect((await app.request('/v2/models/traffic/infer', { method: 'POST', body })).status).toBe(200)
}

const agreement = ({ catalogue }: ServingContext) =>
  catalogue.counts.report(MODEL).filter(({ metric }) => metric === 'agreement')
const alive = () => threads.map((thread) => thread.alive)

it('the version before answers the same requests, unseen, also after a restart', async () => {
  const context = start()
  await want(context, 1)
  await ask(context)
  expect(alive()).toEqual([true])
  await want(context, 2)
  await ask(context)
  const share = { version: 2, metric: 'agreement', bad: 1, total: 2 }
  await expect.poll(() => agreement(context)).toEqual([share])

  const restarted = start()
  await restoreModels(restarted)
  await want(restarted, 2)
  await ask(restarted)
  await expect.poll(() => agreement(restarted)).toEqual([share])
})

it('it goes when the hub has heard enough, and when a further version needs the memory', async () => {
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

it('without the memory for it agreement is not counted, and the log says why', async () => {
  const context = start(0)
  await want(context, 1)
  await want(context, 2)
  await want(context, 2)
  expect(threads).toHaveLength(2)
  expect(logged.match(/needs 1 MiB of memory, and 0 MiB are left; give agents more/g)).toHaveLength(1)
})

const answering = ({ catalogue }: ServingContext) => catalogue.serving(MODEL)?.manifest.version

it('the next version takes over once it has answered a hundred requests unseen', async () => {
  const context = start()
  await want(context, 1)
  const shadow = { shadowPercent: 100 }
  expect(await want(context, 2, shadow)).toBe(true)
  await ask(context)
  await expect.poll(() => agreement(context)).toEqual([{ version: 2, metric: 'agreement', bad: 1, total: 2 }])
  await want(context, 2, shadow)
  expect([answering(context), alive()]).toEqual([1, [true, true]])
  const { manifest } = versions[1] as (typeof versions)[number]
  context.catalogue.counts.add(manifest, 'errorRate', { bad: 0, total: 99 })
  await want(context, 2, shadow)
  expect(answering(context)).toBe(2)
})

it('the next version is refused when it fails the requests that it answers unseen', async () => {
  const context = start()
  await want(context, 1)
  await want(context, 2, { shadowPercent: 100 })
  const { manifest } = versions[1] as (typeof versions)[number]
  context.catalogue.counts.add(manifest, 'errorRate', { bad: 51, total: 100 })
  expect(await want(context, 2, { shadowPercent: 100 })).toBe(false)
  expect(context.catalogue.report()).toMatchObject([
    {
      version: 1,
      failedVersion: 2,
      failureReason: 'ModelUnusable',
      failureMessage: 'it failed 51 of 100 requests that it answered unseen',
    },
  ])
})

it('the next version takes over without a trial where there is no memory for both', async () => {
  const context = start(0)
  await want(context, 1)
  await want(context, 2, { shadowPercent: 100 })
  expect(answering(context)).toBe(1)
  await want(context, 2, { shadowPercent: 100 })
  expect(answering(context)).toBe(2)
})
