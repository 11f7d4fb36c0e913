import { afterEach, expect, it, vi } from 'vitest'
import { ListingCache } from './listing-cache.ts'

afterEach(() => vi.useRealTimers())

it("reuses a large object's listing for a second, and never a small one or that of another object", () => {
  vi.useFakeTimers()
  const cache = new ListingCache<{ nodes: number; scan: number }>()
  let scans = 0
  const read = (uid: string, nodes: number) => cache.get(uid, () => ({ nodes, scan: ++scans })).scan
  expect([read('a', 1000), read('a', 1000), read('b', 999), read('b', 999)]).toEqual([1, 1, 2, 3])
  vi.advanceTimersByTime(1000)
  expect(read('a', 1000)).toBe(4)
})
