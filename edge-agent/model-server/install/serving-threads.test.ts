import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'

import { KEYS, publish } from '../../testing/published-models.ts'
import { DEFAULT_LIMITS, ModelThread } from '../runtime/model-thread.ts'
import { readSettings, readThreads, writeSettings } from '../store/serving-settings.ts'
import { ModelStore } from '../store/store.ts'
import { Catalog } from './catalog.ts'
import { CrashLoopGuard } from './crash-loop-guard.ts'
import type { InstallerContext } from './install-version.ts'
import { installModels } from './install.ts'
import { restoreModels } from './restore.ts'
import { ShadowTrials } from './shadow-trials.ts'
import { ENTRY } from '../../testing/edge-process.ts'

const { wanted, envelope, model } = publish()
const never = new AbortController().signal

let folder: string
let loaded: ModelThread[]
let canLoad: boolean

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'threads-'))
  loaded = []
  canLoad = true
})
afterEach(async () => {
  vi.useRealTimers()
  for (const thread of loaded) await thread.terminate()
  await rm(folder, { recursive: true })
})

function start(): InstallerContext {
  const catalog = new Catalog()
  const store = new ModelStore(join(folder, 'models'))
  const downloads = join(folder, 'downloads')
  const skip = async () => await Promise.resolve()
  const load = async (bytes: Uint8Array, threads?: number) => {
    if (!canLoad) throw new Error('out of memory')
    const thread = await ModelThread.load(ENTRY, bytes, { ...DEFAULT_LIMITS, threads })
    loaded.push(thread)
    return thread
  }
  return {
    store,
    catalog,
    keys: [KEYS.publicKey],
    downloadFolder: downloads,
    log: pino({ enabled: false }),
    crashGuard: new CrashLoopGuard({ store, circumstances: 'test' }),
    trials: new ShadowTrials({ store, circumstances: 'test', counts: catalog.counts }),
    download: async ({ digest }) => {
      await mkdir(downloads, { recursive: true })
      await writeFile(join(downloads, digest), digest === wanted.manifest.digest ? envelope : model)
      return join(downloads, digest)
    },
    loader: { runGuarded: async (_, work) => await work(), smokeTest: skip, rebuild: skip, load },
  }
}

it.skipIf(availableParallelism() < 2)(
  'applies a change, keeps it after a restart, and survives a failed reload',
  async () => {
    const sync = async (context: InstallerContext, threads?: number) => {
      expect(await installModels(context, [{ ...wanted, threads }], never)).toBe(true)
      const [report] = context.catalog.report()
      expect(report).toMatchObject({ version: 1, failureReason: '' })
      return report?.details?.threads
    }
    const first = start()
    expect([await sync(first), await sync(first, 2), await sync(first, 2)]).toEqual([undefined, 2, 2])
    const restarted = start()
    await restoreModels(restarted)
    expect(loaded.map(({ threads }) => threads)).toEqual([1, 2, 2])
    canLoad = false
    expect(await sync(restarted)).toBe(2)
  },
)

it.skipIf(availableParallelism() < 2)(
  'loads no second session that fails its smoke test, and waits before it tries again',
  async () => {
    vi.useFakeTimers({ toFake: ['performance'] })
    const context = start()
    await installModels(context, [wanted], never)
    const smokeTest = vi.spyOn(context.loader, 'smokeTest').mockRejectedValueOnce(new Error('out of memory'))
    const sync = async () => {
      await installModels(context, [{ ...wanted, threads: 2 }], never)
      return [smokeTest.mock.calls.length, loaded.length]
    }
    expect(await sync()).toEqual([1, 1])
    expect(await sync()).toEqual([1, 1])
    vi.advanceTimersByTime(120_000)
    expect(await sync()).toEqual([2, 2])
  },
)

it('uses no more threads than the agent has CPUs', async () => {
  const { store } = start()
  await writeSettings(store, wanted, { threads: 8 })
  expect([await readThreads(store, wanted, 3), await readThreads(store, wanted, 16)]).toEqual([3, 8])
})

it("keeps the node's conversions for a restart without the hub, until the hub withdraws them", async () => {
  const context = start()
  const sync = async (conversions?: string) => {
    await installModels(context, [{ ...wanted, conversions }], never)
    return [
      [...context.catalog.conversions.values()],
      (await readSettings(context.store, wanted)).conversions,
    ]
  }
  expect(await sync('a1 b2')).toEqual([['a1 b2'], 'a1 b2'])
  expect(await sync()).toEqual([[''], undefined])
})
