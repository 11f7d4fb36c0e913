import { afterEach, beforeEach, expect, it, vi } from 'vitest'

import { FallbackNodes, RETRY_AFTER_MS } from './fallback-nodes.ts'

let changes: number
let nodes: FallbackNodes
beforeEach(() => {
  vi.useFakeTimers()
  changes = 0
  nodes = new FallbackNodes(() => (changes += 1))
  nodes.add('east', 'b')
  nodes.add('east', 'a')
})
afterEach(() => vi.useRealTimers())

const inFallback = (): boolean[] => ['a', 'b'].map((node) => nodes.isInFallback('east', node))

it('keeps a node in fallback until the retry delay has passed since its last report', () => {
  vi.advanceTimersByTime(RETRY_AFTER_MS - 1)
  nodes.add('east', 'a')
  expect([inFallback(), changes]).toEqual([[true, true], 0])
  vi.advanceTimersByTime(1)
  expect([inFallback(), changes]).toEqual([[true, false], 1])
  expect(nodes.listNodes('east')).toEqual(['a', 'b'])
})

it('ignores reports that a node is connected while the node is in fallback', () => {
  nodes.markConnected('east', 'a')
  expect(nodes.listNodes('east')).toEqual(['a', 'b'])
  vi.advanceTimersByTime(RETRY_AFTER_MS)
  nodes.markConnected('east', 'a')
  expect(nodes.listNodes('east')).toEqual(['b'])
})

it('cancels the timers when a zone is cleared or the tracker stops', () => {
  nodes.clear('east')
  expect([inFallback(), nodes.listNodes('east')]).toEqual([[false, false], []])
  nodes.add('west', 'c')
  nodes.stop()
  vi.advanceTimersByTime(RETRY_AFTER_MS)
  expect(changes).toBe(0)
})
