// Training that uses nothing new must give the bits of 0.2.0. They depend on the CPU, so both run here.
import { join } from 'node:path'

import { expect, it } from 'vitest'

import { run } from '#build/common/run.ts'

import { BEFORE_PRIVACY, ensureSources, hasCommit, PRESENT } from '../release.ts'

const TIMEOUT_MS = 15 * 60_000

async function train(sources: string): Promise<unknown> {
  const script = join(import.meta.dirname, 'main.ts')
  return JSON.parse(await run(process.execPath, [script, sources], { timeoutMs: TIMEOUT_MS }))
}

it.skipIf(!(await hasCommit(BEFORE_PRIVACY)))(
  'trains models without an image or audio input to the bits of 0.2.0',
  { timeout: TIMEOUT_MS },
  async () => {
    expect(await train(PRESENT)).toEqual(await train(await ensureSources(BEFORE_PRIVACY)))
  },
)
