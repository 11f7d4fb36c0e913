// A site compiles each model itself. Under secure aggregation or with trees, it refuses a campaign unless its graphs
// equal the hub's (site-agent/review/model.ts). A failure here means that such campaigns would exclude the sites of the
// previous release. The trained parameters are not compared, because they may differ between releases.
import { join } from 'node:path'

import { expect, it } from 'vitest'

import { run } from '#build/common/run.ts'

import { LAST_RELEASE, PRESENT } from '../release.ts'
import { describeRelease, TIMEOUT_MS } from '../testing/describe-release.ts'

async function compile(sources: string): Promise<unknown> {
  const script = join(import.meta.dirname, 'main.ts')
  return JSON.parse(await run(process.execPath, [script, sources], { timeoutMs: TIMEOUT_MS }))
}

describeRelease('the compiler compared with release', LAST_RELEASE, (released) => {
  it('writes the same graphs and descriptors, byte for byte', async () => {
    expect(await compile(PRESENT)).toEqual(await compile(released()))
  })
})
