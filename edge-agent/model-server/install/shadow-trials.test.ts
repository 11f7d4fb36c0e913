import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, expect, it } from 'vitest'

import { publish } from '../../testing/published-models.ts'
import { InferenceStats } from '../monitoring/inference-stats.ts'
import type { ModelThread } from '../runtime/model-thread.ts'
import { ModelStore } from '../store/store.ts'
import { ShadowTrials } from './shadow-trials.ts'

const { manifest } = publish()
/** A fake thread whose first inference starts immediately and never ends. */
const thread: Pick<ModelThread, 'observe'> = { observe: (observer) => void observer() }
const load = async () => Promise.resolve(thread as ModelThread)

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'unseen-'))
})
afterEach(async () => {
  await rm(folder, { recursive: true })
})

/** Simulates a newly started process. */
const start = (now = () => 0) =>
  new ShadowTrials({
    store: new ModelStore(folder),
    circumstances: 'a pod',
    counts: new InferenceStats(),
    now,
  })

it('ends a trial after an hour, regardless of the number of requests', async () => {
  let now = 0
  const trials = start(() => now)
  expect(trials.isOver(manifest)).toBe(false)
  await trials.begin(manifest, load)
  now = 3_599_999
  expect(trials.isOver(manifest)).toBe(false)
  now = 3_600_000
  expect(trials.isOver(manifest)).toBe(true)
  expect(trials.isOver(publish({ version: 2 }).manifest)).toBe(false)
})

it('rejects a version that crashes the process three times', async () => {
  for (let crash = 0; crash < 3; crash++) await start().begin(manifest, load)
  const trials = start()
  const rejection = {
    reason: 'ModelSetAside',
    message: expect.stringContaining('3 times during its shadow trial') as string,
  }
  await expect(trials.begin(manifest, load)).rejects.toMatchObject(rejection)
  trials.skip(manifest)
  expect(() => trials.isOver(manifest)).toThrow(expect.objectContaining(rejection) as Error)
  expect(trials.isOpen(manifest)).toBe(false)
  await trials.forget(manifest)
  expect(trials.isOpen(manifest)).toBe(true)
  await expect(trials.begin(manifest, load)).resolves.toBeDefined()
})

it('records no crash for a graceful shutdown, or for an exit after the trial has ended', async () => {
  for (let restart = 0; restart < 4; restart++) {
    const trials = start()
    await trials.begin(manifest, load)
    if (restart % 2 === 0) trials.close()
    else trials.end(manifest)
  }
  await expect(start().begin(manifest, load)).resolves.toBeDefined()
})
