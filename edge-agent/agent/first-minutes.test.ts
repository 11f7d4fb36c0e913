import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, expect, it } from 'vitest'

import { FirstMinutes } from './first-minutes.ts'
import { ModelStore } from './model-store.ts'
import type { InferenceObserver } from './model-thread.ts'

const TRAFFIC = { namespace: 'city', name: 'traffic' }
const [OLD, NEW] = ['sha256:1', 'sha256:2']

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minutes-'))
})
afterEach(async () => {
  await rm(folder, { recursive: true })
})

/** Simulates a newly started process. */
const start = (circumstances = 'a pod') => new FirstMinutes({ store: new ModelStore(folder), circumstances })

type Life = (infer: InferenceObserver, process: FirstMinutes) => unknown
const crashInInference: Life = (infer) => infer()

/** Simulates consecutive processes that each serve the version and then exit. */
async function live(times: number, life = crashInInference): Promise<void> {
  for (let count = 0; count < times; count++) {
    const process = start()
    await process.admit(TRAFFIC, NEW)
    await life(await process.begin(TRAFFIC, NEW, { isNew: count === 0 }), process)
  }
}

it('quarantines a new version after three crashes during inference, across restarts', async () => {
  await live(3)
  const refusal = {
    reason: 'ModelSetAside',
    message: expect.stringContaining('crashed the server 3 times during its first inferences') as string,
  }
  await expect(start().admit(TRAFFIC, NEW)).rejects.toMatchObject(refusal)
  const later = start()
  await later.begin(TRAFFIC, OLD, { isNew: false })
  await expect(later.admit(TRAFFIC, NEW)).rejects.toMatchObject(refusal)
  await later.admit(TRAFFIC, OLD)
})

it.each([
  { name: 'a different pod loads it', then: async () => await start('another pod').admit(TRAFFIC, NEW) },
  { name: 'it has crashed only twice', deaths: 2, then: async () => await start().admit(TRAFFIC, NEW) },
  {
    name: 'a user retries it',
    then: async () => {
      await start().forget(TRAFFIC, NEW)
      await start().admit(TRAFFIC, NEW)
    },
  },
])('allows the version when $name', async ({ deaths = 3, then }) => {
  await live(deaths)
  await expect(then()).resolves.toBeUndefined()
})

it.each<{ name: string; life: Life }>([
  { name: 'is killed before any request', life: () => undefined },
  { name: 'is killed between two inferences', life: (infer) => infer()?.() },
  {
    name: 'shuts down gracefully during an inference',
    life: (infer, process) => {
      infer()
      process.close()
    },
  },
  {
    name: 'crashes after ten successful inferences',
    life: (infer) => {
      for (let count = 0; count < 10; count++) infer()?.()
      infer()
    },
  },
])('does not blame the version when the process $name', async ({ life }) => {
  await live(5, life)
  await expect(start().admit(TRAFFIC, NEW)).resolves.toBeUndefined()
})

it('does not watch a version that has completed ten inferences or was already installed', async () => {
  await live(10, (infer) => infer()?.())
  const notes = async () => await readdir(join(folder, 'city/traffic'))
  expect(await notes()).toEqual([])
  await start().begin(TRAFFIC, NEW, { isNew: false })
  expect(await notes()).toEqual([])
})
