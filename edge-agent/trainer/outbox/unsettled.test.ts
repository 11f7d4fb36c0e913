import { appendFile, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { computeDigest } from '#util/digest.ts'

import { type StoredUpdate, UnsettledUpdates } from './unsettled.ts'

let folder: string
let unsettled: UnsettledUpdates

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'unsettled-'))
  unsettled = await openStore()
})
afterEach(async () => {
  await rm(folder, { recursive: true })
})

async function openStore(): Promise<UnsettledUpdates> {
  const store = new UnsettledUpdates(join(folder, 'kept'))
  await store.open()
  return store
}

async function writeUpdate(round: number): Promise<StoredUpdate> {
  const bytes = Buffer.from(`update of round ${round}`)
  const path = join(folder, `${round}.update`)
  await writeFile(path, bytes)
  const facts = { samples: 5, steps: 2, loss: 0.5, state: [], key: 'key', file: `${round}.update` }
  const update = {
    ...facts,
    round,
    parameters: `parameters ${round}`,
    digest: computeDigest(bytes),
    size: bytes.length,
  }
  return { update, path }
}

const rounds = async () =>
  (await readdir(join(folder, 'kept'))).filter((name) => name.endsWith('.json')).sort()

describe('UnsettledUpdates', () => {
  it('finds an update by its round and base parameters after a restart, even if the original file is gone', async () => {
    const stored = await writeUpdate(3)
    await unsettled.store(stored)
    await unsettled.store(stored)
    await rm(stored.path)
    const found = await (await openStore()).find(3, 'parameters 3')
    expect(found).toEqual({ update: stored.update, path: join(folder, 'kept', '3.update') })
    expect(await unsettled.find(3, 'other parameters')).toBeUndefined()
    expect(await unsettled.find(2, 'parameters 3')).toBeUndefined()
  })

  it('deletes the updates of finalized rounds and does not store them again', async () => {
    for (const round of [1, 2, 3]) await unsettled.store(await writeUpdate(round))
    await unsettled.settle(2)
    await unsettled.settle(1)
    expect(await readdir(join(folder, 'kept'))).toEqual(['3.json', '3.update'])
    expect([unsettled.isUnsettled(2), unsettled.isUnsettled(3)]).toEqual([false, true])
    await unsettled.store(await writeUpdate(2))
    expect(await rounds()).toEqual(['3.json'])
  })

  it('keeps only the eight newest updates', async () => {
    for (let round = 5; round < 15; round++) await unsettled.store(await writeUpdate(round))
    expect(await rounds()).toHaveLength(8)
    expect(await unsettled.find(6, 'parameters 6')).toBeUndefined()
    expect(await unsettled.find(7, 'parameters 7')).toBeDefined()
  })

  it.each([
    {
      name: 'its file is corrupt',
      spoil: async () => await appendFile(join(folder, 'kept', '1.update'), 'x'),
    },
    { name: 'its file is missing', spoil: async () => await rm(join(folder, 'kept', '1.update')) },
    {
      name: 'its record is truncated',
      spoil: async () => await writeFile(join(folder, 'kept', '1.json'), '{"key"'),
    },
  ])('does not find an update when $name', async ({ spoil }) => {
    await unsettled.store(await writeUpdate(1))
    await spoil()
    expect(await unsettled.find(1, 'parameters 1')).toBeUndefined()
  })
})
