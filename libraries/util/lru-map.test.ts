import { expect, it } from 'vitest'

import { LruMap } from './lru-map.ts'

it('evicts the least recently used key', () => {
  const map = new LruMap<number>()
  for (let key = 0; key < 10_000; key++) map.set(String(key), key)
  map.get('0')
  map.set('new', -1)
  expect(['0', '1', '2', 'new'].map((key) => map.get(key))).toEqual([0, undefined, 2, -1])
})

it('marks a key as used in getOrInsertComputed, but not in peek', () => {
  const map = new LruMap<number>(2).set('a', 1).set('b', 2)
  expect([
    map.getOrInsertComputed('a', () => 9),
    map.peek('b'),
    map.getOrInsertComputed('c', () => 3),
  ]).toEqual([1, 2, 3])
  expect([...map.keys()]).toEqual(['a', 'c'])
})

it('keeps its capacity in getOrInsert', () => {
  const map = new LruMap<number>(2)
  expect(['a', 'b', 'a', 'c'].map((key, index) => map.getOrInsert(key, index))).toEqual([0, 1, 0, 3])
  expect([...map.keys()]).toEqual(['a', 'c'])
})
