// Training that uses nothing new must give the bits of the last release. They depend on the CPU, so both run here.
import { join } from 'node:path'

import { expect, it } from 'vitest'

import { run } from '#build/common/run.ts'

import { ensureSources, hasCommit, PRESENT, RELEASES } from '../release.ts'

const TIMEOUT_MS = 15 * 60_000
const LAST_RELEASE = RELEASES.at(-1) ?? RELEASES[0]

async function train(sources: string): Promise<unknown> {
  const script = join(import.meta.dirname, 'main.ts')
  return JSON.parse(await run(process.execPath, [script, sources], { timeoutMs: TIMEOUT_MS }))
}

it.skipIf(!(await hasCommit(LAST_RELEASE)))(
  'trains models without an image or audio input to the bits of the last release',
  { timeout: TIMEOUT_MS },
  async () => {
    expect(await train(PRESENT)).toEqual(await train(await ensureSources(LAST_RELEASE)))
  },
)
