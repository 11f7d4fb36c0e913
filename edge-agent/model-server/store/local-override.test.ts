import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, expect, it } from 'vitest'

import { publish } from '../../testing/published-models.ts'
import { ModelStore, versionName } from './store.ts'
import type { OverrideCommand } from './override-commands.ts'
import { applyOverride, readOverride } from './local-override.ts'

const TRAFFIC = { namespace: 'city', name: 'traffic' }

let folder: string
let store: ModelStore
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'owner-'))
  store = new ModelStore(join(folder, 'models'))
  const { manifest, envelope } = await stageVersion(1)
  await store.activate(manifest, envelope)
})
afterEach(async () => {
  await rm(folder, { recursive: true })
})

async function stageVersion(version: number) {
  const published = publish({ version })
  const file = join(folder, 'downloaded')
  await writeFile(file, published.model)
  await store.stage(published.manifest, published.envelope, file)
  return published
}

const apply = async (command: OverrideCommand, nowMs = 5, path = 'city/traffic') =>
  await applyOverride(store, { command, path, nowMs })
const read = async () => await readOverride(store, TRAFFIC)

it('keeps the original start time of a repeated hold until the hold is released', async () => {
  expect(await apply('hold', 5)).toBe('city/traffic: holding the loaded version until `release city/traffic`')
  await apply('hold', 9)
  expect(await read()).toEqual({ heldSinceUnixMs: 5 })
  expect(await apply('release')).toBe('city/traffic: hold released; new versions can become active')
  expect(await read()).toEqual({})
})

it('confirms only the currently staged version', async () => {
  await expect(apply('confirm')).rejects.toThrow('city/traffic: no version is awaiting confirmation')
  const { manifest } = await stageVersion(2)
  expect(await apply('confirm')).toMatch(/^city\/traffic: version 2 confirmed/)
  expect(await read()).toEqual({ confirmed: versionName(manifest) })
})

it.each(['city/trafic', 'traffic', '../traffic', ''])(
  'rejects the unknown model %j and lists the known ones',
  async (path) => {
    await expect(apply('hold', 5, path)).rejects.toThrow('<namespace>/<name> of one of: city/traffic')
  },
)
