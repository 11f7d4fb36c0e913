import type { ReadonlyCache } from '#operator/kube/cache.ts'
import { type KubeObject, toKey } from '#operator/kube/types.ts'

/** A cache that reads the store directly and is therefore never stale. */
export function createLiveCache<T extends KubeObject>(list: () => T[]): ReadonlyCache<T> {
  return {
    synced: true,
    get size() {
      return list().length
    },
    get: (ref) => {
      const key = typeof ref === 'string' ? ref : toKey(ref)
      return list().find(({ metadata }) => toKey(metadata) === key)
    },
    values: () => list().values(),
    list: (filter) => (filter ? list().filter(filter) : list()),
    subscribe: () => () => undefined,
    whenSynced: () => Promise.resolve(),
  }
}
