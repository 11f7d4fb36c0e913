// The agent's files accept a version marker, and are written without one.
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, expect, it } from 'vitest'

import { publish } from '../testing/published.ts'
import { AnswerDrift } from './answer-drift.ts'
import { ModelStore } from './model-store.ts'
import { giveOwnersWord, readOwnersWord } from './owners-word.ts'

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
])('answer-drift.json of format $formatVersion gives the index $want', async ({ formatVersion, want }) => {
  const file = join(folder, 'answer-drift.json')
  const counts = { sinceMs: 0, total: 0, sample: [], reference: [], counts: [], index: 0.5 }
  const watch = { digest: manifest.model.digest, output: 'y', isOrdered: true, ...counts }
  await writeFile(file, JSON.stringify({ formatVersion, 'city/traffic': watch }))
  const drift = new AnswerDrift({ file })
  await drift.load()
  expect(drift.of(manifest)).toBe(want)
  await drift.save([manifest])
  expect(await readFile(file, 'utf8')).not.toContain('formatVersion')
})

it('owner.json is read with the marker 1, and rejected with a higher one', async () => {
  const store = new ModelStore(folder)
  const file = join(store.folder(manifest), 'owner.json')
  await mkdir(store.folder(manifest), { recursive: true })
  await writeFile(file, '{"formatVersion":1,"confirmed":"a"}')
  await giveOwnersWord(store, { command: 'hold', path: 'city/traffic', nowMs: 5 })
  expect(JSON.parse(await readFile(file, 'utf8'))).toEqual({ heldSinceUnixMs: 5, confirmed: 'a' })
  await writeFile(file, '{"formatVersion":2}')
  await expect(readOwnersWord(store, manifest)).rejects.toThrow('newer release')
})
