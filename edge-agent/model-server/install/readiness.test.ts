import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { afterEach, beforeEach, expect, it } from 'vitest'

import { publish } from '../../testing/published-models.ts'
import type { ModelRuntime } from '../runtime/no-runtime.ts'
import { ModelRejectedError } from '../store/rejections.ts'
import { ModelStore, versionName } from '../store/store.ts'
import { Catalog } from './catalog.ts'
import { PodReadiness } from './readiness.ts'

const MODEL = { namespace: 'city', name: 'traffic' }

let folder: string
let store: ModelStore
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'readiness-'))
  store = new ModelStore(folder)
})
afterEach(async () => {
  await rm(folder, { recursive: true })
})

async function storeVersions(...versions: number[]): Promise<void> {
  for (const version of versions)
    await mkdir(join(store.folder(MODEL), versionName(publish({ version }).manifest)), { recursive: true })
}

/** Runs an agent that serves these versions in turn; 0 means none. Returns its readiness after each. */
async function runAgent(versions: readonly number[]): Promise<boolean[]> {
  const catalog = new Catalog()
  catalog.recordRejection({ ...MODEL, version: 3 }, new ModelRejectedError('ModelUnusable', ''))
  const readiness = new PodReadiness({ store, catalog, log: pino({ level: 'silent' }) })
  const results: boolean[] = []
  for (const version of versions) {
    const thread = { alive: version > 0 } as ModelRuntime
    catalog.activate({ manifest: publish({ version: version || 1 }).manifest, manifestDigest: '', thread })
    await readiness.update()
    results.push(readiness.isReady)
  }
  return results
}

// prettier-ignore
it.each([
  { when: 'the model never loaded', stored: [], agents: [[0], [0]], want: [[true], [true]] },
  { when: 'the stored version loads', stored: [1, 2], agents: [[2]], want: [[true]] },
  { when: 'it loads late', stored: [1, 2], agents: [[0, 2]], want: [[false, true]] },
  { when: 'only an older version loads', stored: [1, 2], agents: [[1]], want: [[false]] },
  { when: 'a bad release restarts', stored: [1], agents: [[1], [0], [0]], want: [[true], [false], [false]] },
  { when: 'the model fails while it is served', stored: [1], agents: [[1, 0], [0]], want: [[true, true], [true]] },
  { when: 'the model recovers', stored: [1], agents: [[1, 0, 1], [0]], want: [[true, true, true], [false]] },
  { when: 'the predecessor fell back', stored: [1, 2], agents: [[2, 1], [0], [1]], want: [[true, true], [false], [true]] },
])('decides the readiness of successive agents if $when', async ({ stored, agents, want }) => {
  await mkdir(store.folder(MODEL), { recursive: true })
  await storeVersions(...stored)
  const results: boolean[][] = []
  for (const versions of agents) results.push(await runAgent(versions))
  expect(results).toEqual(want)
})

it('ignores its record after a release without records has installed another version', async () => {
  await storeVersions(1)
  await runAgent([1, 0])
  await storeVersions(2)
  expect(await runAgent([0])).toEqual([false])
})
