// The README's quick start on a real cluster of one node. quick-start.slow.e2e.test.ts covers four nodes and failures.
import { afterAll, expect, it } from 'vitest'
import { silentProgress } from '#build/common/progress.ts'
import { clusterDown } from '#e2e/product/up.ts'
import * as readme from './quick-start.ts'

const CLUSTER = 'quick-start'
const MINUTE = 60_000

afterAll(() => clusterDown(silentProgress, CLUSTER), 10 * MINUTE)

it("serves a trained model after the README's commands, passes `helm test`, and removes the data", async () => {
  const cluster = await readme.startCluster(CLUSTER, readme.EDGE_NODES.slice(0, 1))
  expect(await readme.runInCheckout(cluster, readme.START_ON_ONE_NODE)).not.toContain('WARNING')
  expect(await readme.awaitShownOutput(cluster)).toMatch(/10\/10 +1\/1 [^]*"model_version":"2"/)
  expect(await readme.runHelmTest(cluster)).toMatch(readme.PASSED)
  await readme.runInCheckout(cluster, readme.QUICK_START.cleanUp)
  await expect
    .poll(() => readme.listRemains(cluster), { timeout: 3 * MINUTE, interval: 2000 })
    .toEqual(['pod/tributary-helm-test'])
})
