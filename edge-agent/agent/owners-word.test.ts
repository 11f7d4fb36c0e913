import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, expect, it } from 'vitest'

import { publish } from '../testing/published.ts'
import { ModelStore, versionName } from './model-store.ts'
import type { OwnersCommand } from './owners-commands.ts'
import { giveOwnersWord, readOwnersWord } from './owners-word.ts'

const TRAFFIC = { namespace: 'city', name: 'traffic' }

let folder: string
let store: ModelStore
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'owner-'))
  store = new ModelStore(join(folder, 'models'))
  const { manifest, envelope } = await prepared(1)
  await store.takeOver(manifest, envelope)
})
afterEach(async () => {
  await rm(folder, { recursive: true })
})

async function prepared(version: number) {
  const published = publish({ version })
  const file = join(folder, 'downloaded')
  await writeFile(file, published.model)
  await store.prepare(published.manifest, published.envelope, file)
  return published
}

const say = async (command: OwnersCommand, nowMs = 5, path = 'city/traffic') =>
  await giveOwnersWord(store, { command, path, nowMs })
const word = async () => await readOwnersWord(store, TRAFFIC)

it('keeps the time of the first hold until the model is released', async () => {
  expect(await say('hold', 5)).toBe('city/traffic: holding the loaded version until `release city/traffic`')
  await say('hold', 9)
  expect(await word()).toEqual({ heldSinceUnixMs: 5 })
  expect(await say('release')).toBe('city/traffic: hold released; new versions can become active')
  expect(await word()).toEqual({})
})

it('confirms only the currently staged version', async () => {
  await expect(say('confirm')).rejects.toThrow('city/traffic: no version is awaiting confirmation')
  const { manifest } = await prepared(2)
  expect(await say('confirm')).toMatch(/^city\/traffic: version 2 confirmed/)
  expect(await word()).toEqual({ confirmed: versionName(manifest) })
})

it.each(['city/trafic', 'traffic', '../traffic', ''])(
  'rejects the unknown model %j and lists the known ones',
  async (path) => {
    await expect(say('hold', 5, path)).rejects.toThrow('<namespace>/<name> of one of: city/traffic')
  },
)
