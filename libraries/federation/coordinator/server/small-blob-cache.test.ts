import { afterEach, beforeEach, expect, it, vi } from 'vitest'

import { SmallBlobCache } from './small-blob-cache.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

function createCache(sizes: Map<string, number>) {
  const read = vi.fn((digest: string) => Promise.resolve(Buffer.alloc(sizes.get(digest) ?? 0)))
  const store = { size: (digest: string) => Promise.resolve(sizes.get(digest)), read, sweeps: 0 }
  return { read, store, blobs: new SmallBlobCache(store) }
}

it('reads a small blob once for all callers, and never loads a large blob', async () => {
  const { read, blobs } = createCache(
    new Map([
      ['small', 3],
      ['large', 1e6],
    ]),
  )
  await Promise.all([blobs.find('small'), blobs.find('small')])
  expect(await blobs.find('small')).toEqual({ size: 3, bytes: Buffer.alloc(3) })
  expect(await blobs.find('large')).toEqual({ size: 1e6 })
  expect(read.mock.calls).toEqual([['small']])
})

it('caches a hit for one second and never caches a miss', async () => {
  const sizes = new Map<string, number>()
  const { blobs } = createCache(sizes)
  expect(await blobs.find('a')).toBeUndefined()
  sizes.set('a', 1)
  expect(await blobs.find('a')).toMatchObject({ size: 1 })
  sizes.clear()
  vi.advanceTimersByTime(1_000)
  expect(await blobs.find('a')).toBeUndefined()
})

it('invalidates the cache after a sweep', async () => {
  const sizes = new Map([['a', 1]])
  const { store, blobs } = createCache(sizes)
  expect(await blobs.find('a')).toMatchObject({ size: 1 })
  sizes.clear()
  store.sweeps += 1
  expect(await blobs.find('a')).toBeUndefined()
})

it('does not cache a failed read', async () => {
  const { read, blobs } = createCache(new Map([['a', 1]]))
  read.mockRejectedValueOnce(new Error('EMFILE'))
  await expect(blobs.find('a')).rejects.toThrow('EMFILE')
  expect(await blobs.find('a')).toMatchObject({ size: 1 })
})
