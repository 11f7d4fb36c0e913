import { describe, expect, it } from 'vitest'

import { type DeviceState, afterAnswer, afterTime, awaitingAnswer } from './decide.ts'

const SWITCH = {
  on: { level: 2, payload: 'relief' },
  off: { level: 1, payload: 'normal' },
  holdSeconds: 0,
  failSafe: { afterSeconds: 60, payload: 'safe' },
}
const EVERY = { holdSeconds: 0 }

/** Seconds, and the level of the answer that comes then; without one, time has passed. */
type Event = readonly [seconds: number, level?: number]

/** What a device is told, with the second. */
function told(rules: Parameters<typeof afterTime>[0], events: readonly Event[]): string[] {
  let state: DeviceState = awaitingAnswer(0)
  return events.flatMap(([seconds, level]) => {
    const before = state.message
    const nowMs = seconds * 1000
    const answer = { device: 'a', timeMs: nowMs }
    state =
      level === undefined
        ? afterTime(rules, state, nowMs)
        : afterAnswer(rules, state, { ...answer, level }, nowMs)
    return state.message === before ? [] : [`${seconds} ${state.message?.payload}`]
  })
}

describe('a device with two limits', () => {
  it.each<{ name: string; rules?: object; events: Event[]; want: string[] }>([
    {
      name: 'is told when an answer reaches a limit, and not again',
      events: [
        [1, 2],
        [2, 3],
        [3, 0.9],
        [4, 0],
        [5, 2],
      ],
      want: ['1 relief', '3 normal', '5 relief'],
    },
    {
      name: 'is told nothing between the limits',
      events: [
        [1, 1.5],
        [2, 2],
        [3, 1],
        [4, 1.9],
      ],
      want: ['2 relief'],
    },
    {
      name: 'waits with the next change until the hold is over',
      rules: { holdSeconds: 10 },
      events: [[1, 2], [2, 0], [10], [11], [12, 2], [20], [21]],
      want: ['1 relief', '11 normal', '21 relief'],
    },
    {
      name: 'is told no change that was taken back during the hold',
      rules: { holdSeconds: 10 },
      events: [[1, 2], [2, 0], [3, 2], [11], [12]],
      want: ['1 relief'],
    },
    {
      name: 'is told a change after the hold, also when answers lie between the limits by then',
      rules: { holdSeconds: 10 },
      events: [[1, 2], [2, 0], [3, 1.5], [11]],
      want: ['1 relief', '11 normal'],
    },
    {
      name: 'is made safe when no answer ever comes, once',
      events: [[59], [60], [61], [500]],
      want: ['60 safe'],
    },
    {
      name: 'is made safe when answers stop, hold or not, and again when they stop again',
      rules: { holdSeconds: 100 },
      events: [[1, 2], [60], [61], [70, 1.5], [129], [130]],
      want: ['1 relief', '61 safe', '130 safe'],
    },
    {
      name: 'stays safe until an answer reaches a limit',
      events: [[1, 2], [61], [70, 1.5], [80, 2]],
      want: ['1 relief', '61 safe', '80 relief'],
    },
    {
      name: 'stays safe for the hold, as that was a change',
      rules: { holdSeconds: 10 },
      events: [[60], [61, 2], [69], [70]],
      want: ['60 safe', '70 relief'],
    },
    {
      name: 'is made safe with what it was told already, which starts no new hold',
      rules: { holdSeconds: 70, failSafe: { afterSeconds: 60, payload: 'normal' } },
      events: [[1, 0], [61], [71, 2]],
      want: ['1 normal', '61 normal', '71 relief'],
    },
  ])('$name', ({ rules, events, want }) => {
    expect(told({ ...SWITCH, ...rules }, events)).toEqual(want)
  })
})

describe('a device without limits', () => {
  it('is told every answer, and what to do without', () => {
    const rules = { ...EVERY, failSafe: { afterSeconds: 60, payload: 'none' } }
    expect(told(rules, [[1, 0.25], [2, 0.25], [61], [62], [63, 1]])).toEqual([
      '1 {"device":"a","time":"1970-01-01T00:00:01.000Z","value":0.25}',
      '2 {"device":"a","time":"1970-01-01T00:00:02.000Z","value":0.25}',
      '62 none',
      '63 {"device":"a","time":"1970-01-01T00:01:03.000Z","value":1}',
    ])
  })

  it('is told the name of the class, if it has one', () => {
    const answer = { device: 'a', timeMs: 0, level: 2, name: 'jammed' }
    const { message } = afterAnswer(EVERY, awaitingAnswer(0), answer, 0)
    expect(message?.payload).toBe(
      '{"device":"a","time":"1970-01-01T00:00:00.000Z","value":2,"class":"jammed"}',
    )
  })
})
