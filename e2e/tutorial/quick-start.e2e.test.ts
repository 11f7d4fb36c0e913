// The README's quick start on a real cluster. quick-start.slow.e2e.test.ts has one node, and the failures of `helm test`.
import { afterAll, expect, it } from 'vitest'
import { silentProgress } from '#build/common/progress.ts'
import { clusterDown } from '#e2e/product/up.ts'
import { listMissingLines, readBlocks } from './guide.ts'
import * as readme from './quick-start.ts'

const CLUSTER = 'quick-start'
const MINUTE = 60_000

afterAll(() => clusterDown(silentProgress, CLUSTER), 10 * MINUTE)

it("serves a trained model after the README's commands, passes `helm test`, and removes the data", async () => {
  const cluster = await readme.startCluster(CLUSTER, ['server', ...readme.EDGE_NODES])
  expect(await readme.runInCheckout(cluster, readme.QUICK_START.start)).not.toContain('WARNING')
  expect(await readme.awaitShownOutput(cluster)).toMatch(
    /10\/10 +4\/4 +0\.9[^]* 4\/4 [^]*"model_version":"2"/,
  )
  const output = await readme.runHelmTest(cluster)
  const shown = readBlocks('install')
    .find(({ text }) => text.startsWith('Testing on'))
    ?.text.split('\n')
  expect(listMissingLines([...(shown ?? ['a block']), 'exit status 0'], output), output).toEqual([])
  expect(output).toMatch(/exit status 0\n$/)
  await readme.runInCheckout(cluster, readme.QUICK_START.cleanUp)
  await expect
    .poll(() => readme.listRemains(cluster), { timeout: 3 * MINUTE, interval: 2000 })
    .toEqual(['pod/tributary-helm-test'])
})
