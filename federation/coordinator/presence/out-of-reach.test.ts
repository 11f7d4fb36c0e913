import { afterEach, beforeEach, expect, it, vi } from 'vitest'

import { OutOfReach, RETRY_AFTER_MS } from './out-of-reach.ts'

let changes: number
let nodes: OutOfReach
beforeEach(() => {
  vi.useFakeTimers()
  changes = 0
  nodes = new OutOfReach(() => (changes += 1))
  nodes.add('east', 'b')
  nodes.add('east', 'a')
})
afterEach(() => vi.useRealTimers())

const here = (): boolean[] => ['a', 'b'].map((node) => nodes.belongsHere('east', node))

it('keeps a node in fallback until the retry delay has passed since its last report', () => {
  vi.advanceTimersByTime(RETRY_AFTER_MS - 1)
  nodes.add('east', 'a')
  expect([here(), changes]).toEqual([[true, true], 0])
  vi.advanceTimersByTime(1)
  expect([here(), changes]).toEqual([[true, false], 1])
  expect(nodes.nodesOf('east')).toEqual(['a', 'b'])
})

it('removes a node reported as connected only after its fallback has expired', () => {
  nodes.reached('east', 'a')
  expect(nodes.nodesOf('east')).toEqual(['a', 'b'])
  vi.advanceTimersByTime(RETRY_AFTER_MS)
  nodes.reached('east', 'a')
  expect(nodes.nodesOf('east')).toEqual(['b'])
})

it('cancels the timers when a zone is cleared or the tracker stops', () => {
  nodes.forget('east')
  expect([here(), nodes.nodesOf('east')]).toEqual([[false, false], []])
  nodes.add('west', 'c')
  nodes.stop()
  vi.advanceTimersByTime(RETRY_AFTER_MS)
  expect(changes).toBe(0)
})
