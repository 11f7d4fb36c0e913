import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, expect, it } from 'vitest'

import { publish } from '../testing/published.ts'
import { AnswerCounts } from './answer-counts.ts'
import type { ModelThread } from './model-thread.ts'
import { ModelStore } from './model-store.ts'
import { UnseenTrials } from './unseen-trials.ts'

const { manifest } = publish()
/** Its first inference begins at once, and never ends. */
const thread: Pick<ModelThread, 'observe'> = { observe: (observer) => void observer() }
const load = async () => Promise.resolve(thread as ModelThread)

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'unseen-'))
})
afterEach(async () => {
  await rm(folder, { recursive: true })
})

/** Of a process that has just started. */
const start = (now = () => 0) =>
  new UnseenTrials({ store: new ModelStore(folder), circumstances: 'a pod', counts: new AnswerCounts(), now })

it('a trial ends after an hour, however few requests came', async () => {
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

it('a version that ends the process three times is refused', async () => {
  for (let death = 0; death < 3; death++) await start().begin(manifest, load)
  const trials = start()
  const refusal = {
    reason: 'ModelSetAside',
    message: expect.stringContaining('3 times while it answered requests unseen') as string,
  }
  await expect(trials.begin(manifest, load)).rejects.toMatchObject(refusal)
  trials.skip(manifest)
  expect(() => trials.isOver(manifest)).toThrow(expect.objectContaining(refusal) as Error)
  expect(trials.isOpen(manifest)).toBe(false)
  await trials.forget(manifest)
  expect(trials.isOpen(manifest)).toBe(true)
  await expect(trials.begin(manifest, load)).resolves.toBeDefined()
})

it('a process that ends in order, or after the trial, was not ended by the version', async () => {
  for (let restart = 0; restart < 4; restart++) {
    const trials = start()
    await trials.begin(manifest, load)
    if (restart % 2 === 0) trials.close()
    else trials.end(manifest)
  }
  await expect(start().begin(manifest, load)).resolves.toBeDefined()
})
