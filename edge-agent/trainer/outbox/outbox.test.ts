import { appendFile, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { computeDigest } from '#util/digest.ts'

import { FinishedUpdate, Outbox } from './outbox.ts'

let outbox: Outbox

beforeEach(async () => {
  outbox = new Outbox(await mkdtemp(join(tmpdir(), 'outbox-')))
  await outbox.open()
})
afterEach(async () => {
  await rm(outbox.folder, { recursive: true })
})

async function writeUpdate(round: number): Promise<FinishedUpdate> {
  const bytes = Buffer.from(`update of round ${round}`)
  const update = {
    round,
    parameters: 'sha256:parameters',
    state: [],
    key: `round ${round}`,
    file: `${round}.update`,
    samples: 5,
    steps: 2,
    loss: 0.5,
  }
  await writeFile(join(outbox.folder, update.file), bytes)
  return { ...update, digest: computeDigest(bytes), size: bytes.length }
}

describe('Outbox', () => {
  it('finds a finished update after a restart, but only for the assignment that produced the update', async () => {
    const update = await writeUpdate(1)
    await outbox.put(update)
    const restarted = new Outbox(outbox.folder)
    expect(await restarted.find('round 1')).toEqual(update)
    expect(await restarted.find('round 2')).toBeUndefined()
  })

  it("reports the newest update's round, even after a restart", async () => {
    expect(outbox.newestRound).toBeUndefined()
    await outbox.put(await writeUpdate(3))
    expect(outbox.newestRound).toBe(3)
    const restarted = new Outbox(outbox.folder)
    await restarted.open()
    expect(restarted.newestRound).toBe(3)
  })

  it('has only the fields that release 0.3.0 accepts', () => {
    expect(Object.keys(FinishedUpdate.shape).join(' ')).toBe(
      'round parameters key training file digest size samples steps loss initialLoss state',
    )
  })

  it('keeps only the newest update', async () => {
    await outbox.put(await writeUpdate(1))
    const second = await writeUpdate(2)
    await outbox.put(second)
    expect(await outbox.find('round 1')).toBeUndefined()
    expect(await outbox.find('round 2')).toEqual(second)
    expect((await readdir(outbox.folder)).sort()).toEqual(['2.update', 'update.json'])
  })

  it.each([
    {
      name: 'its file is corrupt',
      spoil: async () => await appendFile(join(outbox.folder, '1.update'), 'x'),
    },
    { name: 'its file is missing', spoil: async () => await rm(join(outbox.folder, '1.update')) },
    {
      name: 'its record is truncated',
      spoil: async () => await writeFile(join(outbox.folder, 'update.json'), '{"key"'),
    },
    {
      name: 'its record points outside the outbox',
      spoil: async () => await writeRecordWithFile('../1.update'),
    },
  ])('does not find an update when $name', async ({ spoil }) => {
    await outbox.put(await writeUpdate(1))
    await spoil()
    expect(await outbox.find('round 1')).toBeUndefined()
  })

  it('does not find an update whose record was never written', async () => {
    await writeUpdate(1)
    expect(await outbox.find('round 1')).toBeUndefined()
  })
})

async function writeRecordWithFile(file: string): Promise<void> {
  const update = await writeUpdate(1)
  await writeFile(join(outbox.folder, 'update.json'), JSON.stringify({ ...update, file }))
}
