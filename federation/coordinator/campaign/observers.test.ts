import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { Observers } from './observers.ts'

let observers: Observers
let looks: number
let stop: () => void
beforeEach(() => {
  vi.useFakeTimers()
  observers = new Observers()
  looks = 0
  stop = observers.add(() => (looks += 1))
})
afterEach(() => vi.useRealTimers())

describe('Observers', () => {
  it('notifies asynchronously and coalesces a burst of changes', () => {
    observers.changed()
    expect(looks).toBe(0)
    vi.advanceTimersByTime(0)
    expect(looks).toBe(1)
    observers.changed()
    observers.changed()
    vi.advanceTimersByTime(4)
    expect(looks).toBe(1)
    vi.advanceTimersByTime(1)
    expect(looks).toBe(2)
    vi.advanceTimersByTime(100)
    expect(looks).toBe(2)
  })

  it('notifies again after the cooldown when an observer reports a change', () => {
    stop()
    observers.add(() => {
      looks += 1
      if (looks === 1) observers.changed()
    })
    observers.changed()
    vi.advanceTimersByTime(4)
    expect(looks).toBe(1)
    vi.advanceTimersByTime(5)
    expect(looks).toBe(2)
  })

  it('does not notify an observer that has unsubscribed', () => {
    stop()
    observers.changed()
    vi.advanceTimersByTime(100)
    expect(looks).toBe(0)
  })

  it('notifies a node observer only of changes to that node and campaign-wide changes', () => {
    const looked: string[] = []
    for (const node of ['a', 'b']) observers.add(() => looked.push(node), node)
    observers.changed(['a'])
    vi.advanceTimersByTime(0)
    expect([looked, looks]).toEqual([['a'], 1])
    observers.changed(['b'])
    observers.changed(['c'])
    vi.advanceTimersByTime(5)
    expect([looked, looks]).toEqual([['a', 'b'], 2])
    observers.changed()
    observers.changed(['a'])
    vi.advanceTimersByTime(5)
    expect([looked, looks]).toEqual([['a', 'b', 'a', 'b'], 3])
  })

  it('cools down for nine times the duration of a slow notification', () => {
    observers.add(() => vi.advanceTimersByTime(10))
    observers.changed()
    vi.advanceTimersByTime(0)
    observers.changed()
    vi.advanceTimersByTime(89)
    expect(looks).toBe(1)
    vi.advanceTimersByTime(1)
    expect(looks).toBe(2)
  })

  it('caps the cooldown at two seconds after a one-hour machine suspend', () => {
    const end = observers.add(() => vi.advanceTimersByTime(3_600_000))
    observers.changed()
    vi.advanceTimersByTime(0)
    end()
    observers.changed()
    vi.advanceTimersByTime(2_000)
    expect(looks).toBe(2)
  })
})
