import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, expect, it } from 'vitest'

import { CrashLoopGuard } from './crash-loop-guard.ts'
import { ModelStore } from '../store/store.ts'
import type { InferenceObserver } from '../runtime/model-thread.ts'

const TRAFFIC = { namespace: 'city', name: 'traffic' }
const OLD = 'sha256:1'
const NEW = 'sha256:2'

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minutes-'))
})
afterEach(async () => {
  await rm(folder, { recursive: true })
})

/** Simulates a newly started process. */
const start = (circumstances = 'a pod') =>
  new CrashLoopGuard({ store: new ModelStore(folder), circumstances })

type ProcessRun = (infer: InferenceObserver, process: CrashLoopGuard) => unknown
const crashInInference: ProcessRun = (infer) => infer()

/** Simulates consecutive processes that each serve the version and then exit. */
async function simulateProcesses(times: number, life = crashInInference): Promise<void> {
  for (let count = 0; count < times; count++) {
    const process = start()
    await process.assertAllowed(TRAFFIC, NEW)
    await life(await process.begin(TRAFFIC, NEW, { isNew: count === 0 }), process)
  }
}

it('quarantines a new version after three crashes during inference, across restarts', async () => {
  await simulateProcesses(3)
  const rejection = {
    reason: 'ModelSetAside',
    message: expect.stringContaining('crashed the server 3 times during its first inferences') as string,
  }
  await expect(start().assertAllowed(TRAFFIC, NEW)).rejects.toMatchObject(rejection)
  const later = start()
  await later.begin(TRAFFIC, OLD, { isNew: false })
  await expect(later.assertAllowed(TRAFFIC, NEW)).rejects.toMatchObject(rejection)
  await later.assertAllowed(TRAFFIC, OLD)
})

it.each([
  {
    name: 'a different pod loads the version',
    then: async () => await start('another pod').assertAllowed(TRAFFIC, NEW),
  },
  {
    name: 'there were only two crashes',
    deaths: 2,
    then: async () => await start().assertAllowed(TRAFFIC, NEW),
  },
  {
    name: 'a user requests a retry',
    then: async () => {
      await start().forget(TRAFFIC, NEW)
      await start().assertAllowed(TRAFFIC, NEW)
    },
  },
])('allows the version when $name', async ({ deaths = 3, then }) => {
  await simulateProcesses(deaths)
  await expect(then()).resolves.toBeUndefined()
})

it.each<{ name: string; life: ProcessRun }>([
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
  await simulateProcesses(5, life)
  await expect(start().assertAllowed(TRAFFIC, NEW)).resolves.toBeUndefined()
})

it('does not watch a version that has completed ten inferences or was already installed', async () => {
  await simulateProcesses(10, (infer) => infer()?.())
  const listRecords = async () => await readdir(join(folder, 'city/traffic'))
  expect(await listRecords()).toEqual([])
  await start().begin(TRAFFIC, NEW, { isNew: false })
  expect(await listRecords()).toEqual([])
})
