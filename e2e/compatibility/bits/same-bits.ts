// Training that uses nothing new must give the bits of a release. They depend on the CPU, so both run here.
import { join } from 'node:path'

import { expect, it } from 'vitest'

import { run } from '#build/common/run.ts'

import { PRESENT, type Release } from '../release.ts'
import { describeRelease, TIMEOUT_MS } from '../testing/describe-release.ts'

async function train(sources: string): Promise<unknown> {
  const script = join(import.meta.dirname, 'main.ts')
  return JSON.parse(await run(process.execPath, [script, sources], { timeoutMs: TIMEOUT_MS }))
}

export function describeSameBits(release: Release): void {
  describeRelease('training compared with release', release, (released) => {
    it('gives the same bits for models without an image or audio input', async () => {
      expect(await train(PRESENT)).toEqual(await train(released()))
    })
  })
}
