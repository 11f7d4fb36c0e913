import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { Observers } from './observers.ts'

let observers: Observers
let calls: number
let stop: () => void
beforeEach(() => {
  vi.useFakeTimers()
  observers = new Observers()
  calls = 0
  stop = observers.add(() => (calls += 1))
})
afterEach(() => vi.useRealTimers())

describe('Observers', () => {
  it('notifies asynchronously and coalesces a burst of changes', () => {
    observers.changed()
    expect(calls).toBe(0)
    vi.advanceTimersByTime(0)
    expect(calls).toBe(1)
    observers.changed()
    observers.changed()
    vi.advanceTimersByTime(4)
    expect(calls).toBe(1)
    vi.advanceTimersByTime(1)
    expect(calls).toBe(2)
    vi.advanceTimersByTime(100)
    expect(calls).toBe(2)
  })

  it('notifies again after the cooldown if an observer itself calls changed()', () => {
    stop()
    observers.add(() => {
      calls += 1
      if (calls === 1) observers.changed()
    })
    observers.changed()
    vi.advanceTimersByTime(4)
    expect(calls).toBe(1)
    vi.advanceTimersByTime(5)
    expect(calls).toBe(2)
  })

  it('does not notify an observer that has unsubscribed', () => {
    stop()
    observers.changed()
    vi.advanceTimersByTime(100)
    expect(calls).toBe(0)
  })

  it('does not notify a per-node observer about other nodes, only about its own node and the campaign', () => {
    const notified: string[] = []
    for (const node of ['a', 'b']) observers.add(() => notified.push(node), node)
    observers.changed(['a'])
    vi.advanceTimersByTime(0)
    expect([notified, calls]).toEqual([['a'], 1])
    observers.changed(['b'])
    observers.changed(['c'])
    vi.advanceTimersByTime(5)
    expect([notified, calls]).toEqual([['a', 'b'], 2])
    observers.changed()
    observers.changed(['a'])
    vi.advanceTimersByTime(5)
    expect([notified, calls]).toEqual([['a', 'b', 'a', 'b'], 3])
  })

  it('allows a short burst, and then pauses for nine times as long as each notification took', () => {
    const startsMs: number[] = []
    observers.add(() => {
      startsMs.push(performance.now())
      vi.advanceTimersByTime(4)
      if (startsMs.length < 12) observers.changed()
    })
    observers.changed()
    vi.runAllTimers()
    const gaps = startsMs.slice(1).map((ms, at) => ms - startsMs[at]!)
    expect([gaps.slice(0, 4), gaps.slice(-3)]).toEqual([
      [5, 5, 5, 5],
      [40, 40, 40],
    ])
  })

  it('limits the cooldown to two seconds, even if the machine was suspended for an hour', () => {
    const end = observers.add(() => vi.advanceTimersByTime(3_600_000))
    observers.changed()
    vi.advanceTimersByTime(0)
    end()
    observers.changed()
    vi.advanceTimersByTime(2_000)
    expect(calls).toBe(2)
  })
})
