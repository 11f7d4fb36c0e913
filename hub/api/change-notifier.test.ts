import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { Change_Kind, type Change } from '#federation/wire/generated/tributary.ts'
import { ChangeNotifier } from './change-notifier.ts'

let changes: ChangeNotifier
let batches: string[]
beforeEach(() => {
  vi.useFakeTimers()
  changes = new ChangeNotifier()
  batches = []
  changes.subscribe((all) => batches.push(all.map(({ name }) => name).join(' ')))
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
    expect(batches).toEqual(['first'])
    for (const name of ['first', 'second', 'first']) changes.notify(change(name), '')
    vi.advanceTimersByTime(999)
    expect(batches).toEqual(['first'])
    vi.advanceTimersByTime(1)
    expect(batches).toEqual(['first', 'first second'])
  })

  it('sends a stage change immediately, together with pending changes', () => {
    changes.notify(change('first'), 'collecting')
    vi.advanceTimersByTime(0)
    changes.notify(change('second'), '')
    changes.notify(change('first'), 'collecting')
    vi.advanceTimersByTime(0)
    expect(batches).toEqual(['first'])
    changes.notify(change('first'), 'done')
    vi.advanceTimersByTime(0)
    expect(batches).toEqual(['first', 'second first'])
    vi.advanceTimersByTime(2_000)
    expect(batches).toEqual(['first', 'second first'])
  })

  it('delays notifications for a throttled object until its interval ends or its stage changes', () => {
    const fleet = change('fleet')
    changes.notify(fleet, '', 5_000)
    vi.advanceTimersByTime(0)
    changes.notify(fleet, '', 5_000)
    vi.advanceTimersByTime(4_000)
    expect(batches).toEqual(['fleet'])
    vi.advanceTimersByTime(1_000)
    expect(batches).toEqual(['fleet', 'fleet'])
    changes.notify(fleet, '', 5_000)
    changes.notify(fleet, 'ready', 5_000)
    vi.advanceTimersByTime(0)
    expect(batches).toEqual(['fleet', 'fleet', 'fleet'])
  })

  it('sends immediately again after a second without changes', () => {
    changes.notify(change('first'), '')
    vi.advanceTimersByTime(1_000)
    changes.notify(change('second'), '')
    vi.advanceTimersByTime(0)
    expect(batches).toEqual(['first', 'second'])
  })

  it('sends nothing after it is stopped', () => {
    changes.notify(change('first'), '')
    changes.stop()
    vi.advanceTimersByTime(2_000)
    expect(batches).toEqual([])
  })
})
