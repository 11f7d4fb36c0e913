import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { Change_Kind, type Change } from '#federation/wire/generated/tributary.ts'
import { Changes } from './changes.ts'

let changes: Changes
let told: string[]
beforeEach(() => {
  vi.useFakeTimers()
  changes = new Changes()
  told = []
  changes.subscribe((all) => told.push(all.map(({ name }) => name).join(' ')))
})
afterEach(() => {
  changes.stop()
  vi.useRealTimers()
})

function change(name: string): Change {
  return { kind: Change_Kind.CAMPAIGN, namespace: 'city', name, uid: name }
}

describe('ChangeNotifier', () => {
  it('sends the first change immediately and coalesces the changes of the next second', () => {
    changes.notify(change('first'), '')
    vi.advanceTimersByTime(0)
    expect(told).toEqual(['first'])
    for (const name of ['first', 'second', 'first']) changes.notify(change(name), '')
    vi.advanceTimersByTime(999)
    expect(told).toEqual(['first'])
    vi.advanceTimersByTime(1)
    expect(told).toEqual(['first', 'first second'])
  })

  it('sends a stage change immediately, together with pending changes', () => {
    changes.notify(change('first'), 'collecting')
    vi.advanceTimersByTime(0)
    changes.notify(change('second'), '')
    changes.notify(change('first'), 'collecting')
    vi.advanceTimersByTime(0)
    expect(told).toEqual(['first'])
    changes.notify(change('first'), 'done')
    vi.advanceTimersByTime(0)
    expect(told).toEqual(['first', 'second first'])
    vi.advanceTimersByTime(2_000)
    expect(told).toEqual(['first', 'second first'])
  })

  it('delays a throttled object until its interval has passed or its stage changes', () => {
    const fleet = change('fleet')
    changes.notify(fleet, '', 5_000)
    vi.advanceTimersByTime(0)
    changes.notify(fleet, '', 5_000)
    vi.advanceTimersByTime(4_000)
    expect(told).toEqual(['fleet'])
    vi.advanceTimersByTime(1_000)
    expect(told).toEqual(['fleet', 'fleet'])
    changes.notify(fleet, '', 5_000)
    changes.notify(fleet, 'ready', 5_000)
    vi.advanceTimersByTime(0)
    expect(told).toEqual(['fleet', 'fleet', 'fleet'])
  })

  it('sends immediately again after a second without changes', () => {
    changes.notify(change('first'), '')
    vi.advanceTimersByTime(1_000)
    changes.notify(change('second'), '')
    vi.advanceTimersByTime(0)
    expect(told).toEqual(['first', 'second'])
  })

  it('sends nothing after it is stopped', () => {
    changes.notify(change('first'), '')
    changes.stop()
    vi.advanceTimersByTime(2_000)
    expect(told).toEqual([])
  })
})
