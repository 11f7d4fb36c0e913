import { appendFile, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { computeDigest } from '#util/digest.ts'

import { ClientState, type StateVector } from './client-state.ts'

const CAMPAIGN = 'f0000000-0000-4000-8000-00000000000b'

let state: ClientState

beforeEach(async () => {
  state = new ClientState(await mkdtemp(join(tmpdir(), 'state-')), CAMPAIGN)
  await state.open()
})
afterEach(async () => {
  await rm(state.folder, { recursive: true })
})

async function vector(name: string, text: string): Promise<StateVector> {
  const digest = computeDigest(Buffer.from(text))
  const file = `${name}.${digest.slice(-8)}`
  await writeFile(join(state.folder, file), text)
  return { name, file, digest }
}

describe('ClientState', () => {
  it('is empty initially', async () => {
    expect(await state.vectors()).toEqual({})
    expect(await state.isCommitted('update 1', 1)).toBe(false)
  })

  it('persists the vectors of the last accepted update across restarts', async () => {
    const first = await vector('clientControl', 'after round 1')
    await state.commit('update 1', 1, [first])
    const pending = await vector('clientControl', 'after round 2')
    const restarted = new ClientState(state.folder, CAMPAIGN)
    expect(await restarted.vectors()).toEqual({ clientControl: join(state.folder, first.file) })
    expect(await restarted.isCommitted('update 1', 1)).toBe(true)
    await restarted.commit('update 2', 2, [pending])
    expect(await restarted.vectors()).toEqual({ clientControl: join(state.folder, pending.file) })
    expect((await readdir(state.folder)).sort()).toEqual([pending.file, 'state.json'].sort())
  })

  it('deletes the vectors of updates that were never accepted', async () => {
    const first = await vector('clientControl', 'after round 1')
    await state.commit('update 1', 1, [first])
    await vector('clientControl', 'after round 2, too late')
    await vector('clientControl', 'after round 3, too late')
    await state.dropPending()
    expect((await readdir(state.folder)).sort()).toEqual([first.file, 'state.json'].sort())
    expect(await state.vectors()).toEqual({ clientControl: join(state.folder, first.file) })
  })

  it('leaves no files if no update was ever accepted', async () => {
    await vector('residual', 'after round 1, too late')
    await state.dropPending()
    expect(await readdir(state.folder)).toEqual([])
  })

  it("keeps the next update's pending vectors when a second parent accepts the previous update", async () => {
    const first = await vector('clientControl', 'after round 1')
    await state.commit('update 1', 1, [first])
    const second = await vector('clientControl', 'after round 2')
    await state.commit('update 1', 1, [first])
    await state.commit('update 2', 2, [second])
    expect(await state.vectors()).toEqual({ clientControl: join(state.folder, second.file) })
  })

  it('advances with an update that has the same bytes as the previous one', async () => {
    await state.commit('same', 1, [await vector('trainer', 'after round 1')])
    const second = await vector('trainer', 'after round 2')
    expect(await state.isCommitted('same', 2)).toBe(false)
    await state.commit('same', 2, [second])
    expect(await state.vectors()).toEqual({ trainer: join(state.folder, second.file) })
  })

  it('never reverts to an earlier round', async () => {
    const first = await vector('clientControl', '1')
    const second = await vector('clientControl', '2')
    await state.commit('update 2', 2, [second])
    await state.commit('update 1', 1, [first])
    expect(await state.isCommitted('update 2', 2)).toBe(true)
    expect(await state.vectors()).toEqual({ clientControl: join(state.folder, second.file) })
  })

  it('ignores the state of another campaign', async () => {
    await state.commit('update 1', 1, [await vector('clientControl', 'x')])
    expect(await new ClientState(state.folder, 'another').vectors()).toEqual({})
  })

  it.each([
    { name: 'a vector is corrupt', spoil: async (file: string) => await appendFile(file, 'x') },
    { name: 'a vector is missing', spoil: async (file: string) => await rm(file) },
    {
      name: 'its record is truncated',
      spoil: async () => await writeFile(join(state.folder, 'state.json'), '{"campaign"'),
    },
  ])('resets to empty when $name', async ({ spoil }) => {
    const kept = [await vector('clientControl', 'x'), await vector('residual', 'y')]
    await state.commit('update 1', 1, kept)
    await spoil(join(state.folder, kept[1]!.file))
    expect(await state.vectors()).toEqual({})
  })
})
