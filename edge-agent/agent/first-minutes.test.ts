import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, expect, it } from 'vitest'

import { FirstMinutes } from './first-minutes.ts'
import { ModelStore } from './model-store.ts'

const TRAFFIC = { namespace: 'city', name: 'traffic' }
const [OLD, NEW] = ['sha256:1', 'sha256:2']

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minutes-'))
})
afterEach(async () => {
  await rm(folder, { recursive: true })
})

/** A process that has just started. */
const start = (circumstances = 'a pod', watchedMs = 600_000) =>
  new FirstMinutes({ store: new ModelStore(folder), circumstances, watchedMs })

/** Processes that die while the version answers, one after the other. */
async function dying(times: number): Promise<void> {
  await start().begin(TRAFFIC, NEW, { isNew: true })
  for (let death = 1; death < times; death++) {
    const process = start()
    await process.admit(TRAFFIC, NEW)
    await process.begin(TRAFFIC, NEW, { isNew: false })
  }
}

it('a new version that has ended the process three times is set aside, and stays so', async () => {
  await dying(3)
  const refusal = {
    reason: 'ModelSetAside',
    message: expect.stringContaining('ended the serving process 3 times within ten minutes') as string,
  }
  await expect(start().admit(TRAFFIC, NEW)).rejects.toMatchObject(refusal)
  const later = start()
  await later.begin(TRAFFIC, OLD, { isNew: false })
  await expect(later.admit(TRAFFIC, NEW)).rejects.toMatchObject(refusal)
  await later.admit(TRAFFIC, OLD)
})

it.each([
  { name: 'another pod serves', then: async () => await start('another pod').admit(TRAFFIC, NEW) },
  { name: 'it ended the process only twice', deaths: 2, then: async () => await start().admit(TRAFFIC, NEW) },
])('it is tried again when $name', async ({ deaths = 3, then }) => {
  await dying(deaths)
  await expect(then()).resolves.toBeUndefined()
})

it('a process that ends in order was not ended by the version', async () => {
  await dying(2)
  for (let restart = 0; restart < 3; restart++) {
    const process = start()
    await process.admit(TRAFFIC, NEW)
    await process.begin(TRAFFIC, NEW, { isNew: false })
    await process.close()
  }
  await start().admit(TRAFFIC, NEW)
})

it('a version that has answered for ten minutes is watched no more, nor one that was there before', async () => {
  const process = start('a pod', 1)
  await process.begin(TRAFFIC, NEW, { isNew: true })
  const notes = async () => await readdir(join(folder, 'city/traffic'))
  await expect.poll(notes).toEqual([])
  await process.begin(TRAFFIC, NEW, { isNew: false })
  expect(await notes()).toEqual([])
})
