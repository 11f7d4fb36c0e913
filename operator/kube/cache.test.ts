import { describe, expect, it } from 'vitest'
import { Cache } from './cache.ts'
import type { Change } from './cache.ts'
import type { KubeObject } from './types.ts'

const anObject = (name: string, version = '1', uid = `uid-${name}`): KubeObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: 'n', uid, resourceVersion: version },
})
const identity = (object: KubeObject): KubeObject => object

function aCache(...objects: KubeObject[]): {
  cache: Cache<KubeObject>
  changes: string[]
  errors: unknown[]
} {
  const errors: unknown[] = []
  const cache = new Cache<KubeObject>((error) => errors.push(error))
  for (const object of objects) cache.receive({ type: 'applied', object }, identity)
  const changes: string[] = []
  cache.subscribe((change: Change<KubeObject>) => {
    changes.push(
      `${change.type} ${change.key} ${change.object.metadata.uid ?? ''}@${change.object.metadata.resourceVersion ?? ''}`,
    )
  })
  return { cache, changes, errors }
}

function relist(cache: Cache<KubeObject>, ...objects: KubeObject[]): void {
  cache.receive({ type: 'restarted' }, identity)
  cache.receive({ type: 'page', objects }, identity)
  cache.receive({ type: 'listed' }, identity)
}

describe('Cache', () => {
  it('finds objects by reference and by key', () => {
    const { cache } = aCache(anObject('a'))
    expect(cache.get({ namespace: 'n', name: 'a' })).toBe(cache.get('n/a'))
    expect(cache.get('n/b')).toBeUndefined()
    expect(cache.list(({ metadata }) => metadata.name !== 'a')).toEqual([])
  })

  it('notifies subscribers of additions, modifications and deletions', () => {
    const { cache, changes } = aCache()
    cache.receive({ type: 'applied', object: anObject('a') }, identity)
    cache.receive({ type: 'applied', object: anObject('a', '2') }, identity)
    cache.receive({ type: 'deleted', object: anObject('a', '3') }, identity)
    expect(changes).toEqual(['added n/a uid-a@1', 'modified n/a uid-a@2', 'deleted n/a uid-a@2'])
    expect(cache.size).toBe(0)
  })

  it('does not notify subscribers of duplicate events', () => {
    const { cache, changes } = aCache(anObject('a'))
    cache.receive({ type: 'applied', object: anObject('a') }, identity)
    relist(cache, anObject('a'))
    expect(changes).toEqual([])
  })

  it('waits until a relist is complete before it reports missing objects as deleted', () => {
    const { cache, changes } = aCache(anObject('a'), anObject('b'))
    cache.receive({ type: 'restarted' }, identity)
    cache.receive({ type: 'page', objects: [anObject('b')] }, identity)
    expect(changes).toEqual([])
    cache.receive({ type: 'listed' }, identity)
    expect(changes).toEqual(['deleted n/a uid-a@1'])
  })

  it('discards the progress of an abandoned list', () => {
    const { cache, changes } = aCache(anObject('a'))
    cache.receive({ type: 'restarted' }, identity)
    cache.receive({ type: 'page', objects: [anObject('a')] }, identity)
    relist(cache)
    expect(changes).toEqual(['deleted n/a uid-a@1'])
  })

  it('reports a recreated object as a deletion and an addition', () => {
    const { cache, changes } = aCache(anObject('a'))
    relist(cache, anObject('a', '5', 'uid-second'))
    expect(changes).toEqual(['deleted n/a uid-a@1', 'added n/a uid-second@5'])
  })

  it('ignores a late deletion event for an earlier object with the same name', () => {
    const { cache, changes } = aCache(anObject('a', '5', 'uid-second'))
    cache.receive({ type: 'deleted', object: anObject('a', '2') }, identity)
    expect(changes).toEqual([])
    expect(cache.size).toBe(1)
  })

  it('does not notify subscribers if the transform returns the cached object', () => {
    const { cache, changes } = aCache(anObject('a'))
    const before = cache.get('n/a')
    cache.receive({ type: 'applied', object: anObject('a', '2') }, (object, known) => known ?? object)
    expect(changes).toEqual([])
    expect(cache.get('n/a')).toBe(before)
  })

  it('does not pass the cached object to the transform if the UID differs', () => {
    const { cache, changes } = aCache(anObject('a'))
    const transform = (object: KubeObject, known?: KubeObject): KubeObject => known ?? object
    cache.receive({ type: 'applied', object: anObject('a', '2', 'uid-second') }, transform)
    expect(changes).toEqual(['deleted n/a uid-a@1', 'added n/a uid-second@2'])
  })

  it('returns the same array from list() until the cache changes', () => {
    const { cache } = aCache(anObject('a'))
    const before = cache.list()
    relist(cache, anObject('a'))
    expect(cache.list()).toBe(before)
    cache.receive({ type: 'applied', object: anObject('b') }, identity)
    expect(cache.list()).toHaveLength(2)
    cache.receive({ type: 'deleted', object: anObject('a') }, identity)
    expect(cache.list()).toEqual([anObject('b')])
  })

  it('reports an object as deleted once the transform excludes it', () => {
    const { cache, changes } = aCache(anObject('a'))
    cache.receive({ type: 'applied', object: anObject('a', '2') }, () => undefined)
    expect(changes).toEqual(['deleted n/a uid-a@1'])
  })

  it('notifies each subscriber until it unsubscribes, even if another subscriber throws', () => {
    const { cache, changes, errors } = aCache()
    const failing = new Cache<KubeObject>((error) => errors.push(error))
    failing.subscribe(() => {
      throw new Error('broken')
    })
    const received: string[] = []
    const unsubscribe = failing.subscribe(({ key }) => received.push(key))
    failing.receive({ type: 'applied', object: anObject('a') }, identity)
    unsubscribe()
    failing.receive({ type: 'applied', object: anObject('b') }, identity)
    expect(received).toEqual(['n/a'])
    expect(errors).toHaveLength(2)
    expect([cache.size, changes]).toEqual([0, []])
  })

  it('resolves whenSynced after the first complete list', async () => {
    const { cache } = aCache()
    const waiting = cache.whenSynced(new AbortController().signal)
    expect(cache.synced).toBe(false)
    relist(cache)
    await waiting
    expect(cache.synced).toBe(true)
    await cache.whenSynced(AbortSignal.abort())
  })

  it('rejects whenSynced when the signal aborts', async () => {
    const { cache } = aCache()
    await expect(cache.whenSynced(AbortSignal.abort(new Error('enough')))).rejects.toThrow('enough')
  })
})
