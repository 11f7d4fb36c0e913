// The server accepts `formatVersion` when it reads its state files, but does not write that field.
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'

import { afterEach, beforeEach, expect, it, vi } from 'vitest'

import { publish } from '../testing/published-models.ts'
import { PredictionDrift } from './monitoring/prediction-drift.ts'
import { CrashLoopGuard } from './install/crash-loop-guard.ts'
import { ModelStore } from './store/store.ts'
import { applyOverride, readOverride } from './store/local-override.ts'
import { readThreads } from './store/serving-settings.ts'
import { readRolloutState } from './store/rollout-record.ts'

const { manifest } = publish()

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'formats-'))
})
afterEach(async () => {
  await rm(folder, { recursive: true })
})

it.each([
  { formatVersion: undefined, want: 0.5 },
  { formatVersion: 1, want: 0.5 },
  { formatVersion: 2, want: undefined },
])(
  'loads answer-drift.json with formatVersion $formatVersion and reports drift index $want',
  async ({ formatVersion, want }) => {
    const file = join(folder, 'answer-drift.json')
    const counts = { sinceMs: 0, total: 0, sample: [], reference: [], counts: [], index: 0.5 }
    const watch = { digest: manifest.model.digest, output: 'y', isOrdered: true, ...counts }
    await writeFile(file, JSON.stringify({ formatVersion, 'city/traffic': watch }))
    const drift = new PredictionDrift({ file })
    await drift.load()
    expect(drift.getIndex(manifest)).toBe(want)
    await drift.save([manifest])
    expect(await readFile(file, 'utf8')).not.toContain('formatVersion')
  },
)

it('accepts owner.json with formatVersion 1 and rejects a higher formatVersion', async () => {
  const store = new ModelStore(folder)
  const file = join(store.folder(manifest), 'owner.json')
  await mkdir(store.folder(manifest), { recursive: true })
  await writeFile(file, '{"formatVersion":1,"confirmed":"a"}')
  await applyOverride(store, { command: 'hold', path: 'city/traffic', nowMs: 5 })
  expect(JSON.parse(await readFile(file, 'utf8'))).toEqual({ heldSinceUnixMs: 5, confirmed: 'a' })
  await writeFile(file, '{"formatVersion":2}')
  await expect(readOverride(store, manifest)).rejects.toThrow('newer release')
})

const NEWER = '{"formatVersion":2}'

it.each<{ file: string; content: string; read: (store: ModelStore) => Promise<unknown> }>([
  { file: '.removed.json', content: `[${NEWER}]`, read: (store) => store.removed.findLast(manifest) },
  {
    file: 'answer-drift.json',
    content: NEWER,
    read: ({ log }) => new PredictionDrift({ file: join(folder, 'answer-drift.json') }).load(log),
  },
  { file: 'city/traffic/rollout.json', content: NEWER, read: (store) => readRolloutState(store, manifest) },
  { file: 'city/traffic/serving.json', content: NEWER, read: (store) => readThreads(store, manifest) },
  {
    file: 'city/traffic/first-minutes.json',
    content: NEWER,
    read: (store) => new CrashLoopGuard({ store, circumstances: '' }).assertAllowed(manifest, ''),
  },
])(
  'logs a warning and ignores a state file that is corrupt or from a newer release: $file',
  async ({ file, content, read }) => {
    const warn = vi.fn()
    const store = new ModelStore(folder, { warn })
    const path = join(folder, file)
    await mkdir(dirname(path), { recursive: true })
    await read(store)
    for (const text of [content, '{']) {
      await writeFile(path, text)
      await read(store)
    }
    expect(warn.mock.calls.map(([details]: unknown[]) => details)).toEqual([
      { file: path, error: expect.stringContaining('newer release') as string },
      { file: path, error: expect.stringContaining('damaged') as string },
    ])
  },
)
