import { expect, it } from 'vitest'
import { Cache } from '../kube/cache.ts'
import type { WorkQueue } from '../kube/queue.ts'
import type { KubeObject } from '../kube/types.ts'
import type { Caches } from '../runtime/caches.ts'
import { wakeOnBudgets } from './wake.ts'

function createCache(objects: Record<string, object>): Cache<KubeObject> {
  const cache = new Cache<KubeObject>((error) => {
    throw error
  })
  for (const [name, fields] of Object.entries(objects)) {
    const object = {
      apiVersion: 'v1',
      kind: 'Any',
      metadata: { namespace: 'city', name, uid: name },
      ...fields,
    }
    cache.receive({ type: 'applied', object }, (each) => each)
  }
  return cache
}

it('wakes only the campaigns that read the data set or have rounds to return', () => {
  const ended = { spec: { dataset: 'scans' }, status: { conditions: [{ type: 'Failed', status: 'True' }] } }
  const caches = {
    budgets: createCache({
      scans: { spec: { dataset: 'scans' }, account: { entries: [{ uid: 'unsettled' }] } },
    }),
    models: createCache({ delayed: { spec: { outputs: [{ later: { dataset: 'scans' } }] } } }),
    profiles: createCache({}),
    campaigns: createCache({
      rows: { spec: { dataset: 'scans' } },
      labels: { spec: { dataset: 'other', modelRef: { name: 'delayed' } } },
      scores: { spec: { dataset: 'other', evaluators: { dataset: 'scans' } } },
      unrelated: { spec: { dataset: 'other' } },
      settled: ended,
      unsettled: ended,
    }),
  }
  const woken: string[] = []
  const toQueue = (keys: string[]) =>
    ({ add: (key: string) => void keys.push(key) }) as Partial<WorkQueue> as WorkQueue
  wakeOnBudgets(caches as unknown as Caches, { budgets: toQueue([]), campaigns: toQueue(woken) })
  expect(woken.sort()).toEqual(['city/labels', 'city/rows', 'city/scores', 'city/unsettled'])
})
