import { expect, it } from 'vitest'
import type { KubeClient } from './api.ts'
import { startInformer } from './informer.ts'
import { nodes } from './resources.ts'
import { createHarness } from './testing/harness.ts'
import type { WatchStream } from './watch-stream.ts'

/** Fake API server that lists nodes with these names and never sends a watch event. */
function quietServer(...names: string[]): KubeClient {
  const items = names.map((name) => ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, uid: name, resourceVersion: '1' },
  }))
  const stream: WatchStream<never> = { next: () => new Promise(() => undefined), close: () => undefined }
  const answers = {
    list: () => Promise.resolve({ items, resourceVersion: '1' }),
    watch: () => Promise.resolve(stream),
  }
  return answers as unknown as KubeClient
}

it('reports the total object count of all caches for a resource in one gauge', async () => {
  const { clock, random, log, metrics } = createHarness()
  const shared = { clock, random, log, metrics, type: nodes }
  const servers = [quietServer('a', 'b', 'c'), quietServer('d'), quietServer()]
  for (const client of servers) {
    const { cache } = startInformer({ ...shared, client })
    await cache.whenSynced(AbortSignal.timeout(30_000))
  }
  const { values } = await metrics.cacheObjects.get()
  expect(values).toEqual([{ labels: { resource: 'nodes' }, value: 4 }])
})
