import { describe, expect, it } from 'vitest'

import { type DeviceState, applyPrediction, applyTimeout, initialState } from './decide.ts'

const SWITCH = {
  on: { level: 2, payload: 'relief' },
  off: { level: 1, payload: 'normal' },
  failSafe: { afterSeconds: 60, payload: 'safe' },
}

/** A time in seconds and the level predicted at that time. Without a level, only the clock advances. */
type Event = readonly [seconds: number, level?: number]

/** Returns the commands for the device, each prefixed with its time in seconds. */
function collectCommands(rules: Parameters<typeof applyTimeout>[0], events: readonly Event[]): string[] {
  let state: DeviceState = initialState(0)
  return events.flatMap(([seconds, level]) => {
    const before = state.message
    const nowMs = seconds * 1000
    const answer = { device: 'a', timeMs: nowMs }
    state =
      level === undefined
        ? applyTimeout(rules, state, nowMs, 'a1')
        : applyPrediction(rules, state, { ...answer, level }, nowMs)
    return state.message === before ? [] : [`${seconds} ${state.message?.payload}`]
  })
}

describe('a device with on and off thresholds', () => {
  it.each<{ name: string; events: Event[]; want: string[] }>([
    {
      name: 'gets one command each time a prediction crosses a threshold',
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
      name: 'gets no command between the thresholds',
      events: [
        [1, 1.5],
        [2, 2],
        [3, 1],
        [4, 1.9],
      ],
      want: ['2 relief'],
    },
    {
      name: 'gets the fail-safe once if no prediction ever arrives',
      events: [[59], [60], [61], [500]],
      want: ['60 safe'],
    },
    {
      name: 'gets the fail-safe each time predictions stop',
      events: [[1, 2], [60], [61], [70, 1.5], [129], [130]],
      want: ['1 relief', '61 safe', '130 safe'],
    },
    {
      name: 'stays in the fail-safe state until a prediction crosses a threshold',
      events: [[1, 2], [61], [70, 1.5], [80, 2]],
      want: ['1 relief', '61 safe', '80 relief'],
    },
  ])('$name', ({ events, want }) => {
    expect(collectCommands(SWITCH, events)).toEqual(want)
  })
})

it.each([
  { setPoint: {}, want: ['1 21.5', '3 -400', '4 1000', '64 20'] },
  { setPoint: { minimum: 0, maximum: 30 }, want: ['1 21.5', '3 0', '4 30', '64 20'] },
])('sends a set point as a plain number clamped to $setPoint', ({ setPoint, want }) => {
  const rules = { setPoint, failSafe: { afterSeconds: 60, payload: '20' } }
  expect(collectCommands(rules, [[1, 21.5], [2, 21.5], [3, -400], [4, 1000], [64]])).toEqual(want)
})

describe('a device without thresholds', () => {
  it('receives every prediction, and receives the fail-safe command when predictions stop', () => {
    const rules = { failSafe: { afterSeconds: 60, payload: 'none' } }
    expect(collectCommands(rules, [[1, 0.25], [2, 0.25], [61], [62], [63, 1]])).toEqual([
      '1 {"device":"a","time":"1970-01-01T00:00:01.000Z","value":0.25}',
      '2 {"device":"a","time":"1970-01-01T00:00:02.000Z","value":0.25}',
      '62 none',
      '63 {"device":"a","time":"1970-01-01T00:01:03.000Z","value":1}',
    ])
  })

  it('receives the class name if the class is named', () => {
    const answer = { device: 'a', timeMs: 0, level: 2, name: 'jammed' }
    const { message } = applyPrediction({}, initialState(0), answer, 0)
    expect(message?.payload).toBe(
      '{"device":"a","time":"1970-01-01T00:00:00.000Z","value":2,"class":"jammed"}',
    )
  })
})

describe('a device that switches on classes', () => {
  const rules = { on: { class: 'normal', payload: 'run' }, off: { class: 'anomaly', payload: 'stop' } }
  const prediction = { device: 'a', timeMs: 0, level: 1 }

  it.each([
    { name: 'normal', want: 'run' },
    { name: 'anomaly', want: 'stop' },
    { name: 'other', want: undefined },
  ])('gets the payload $want for the class $name', ({ name, want }) => {
    expect(applyPrediction(rules, initialState(0), { ...prediction, name }, 0).message?.payload).toBe(want)
  })

  it("gets an anomaly's score and threshold in an event", () => {
    const details = { score: 3, threshold: 2 }
    const { message } = applyPrediction({}, initialState(0), { ...prediction, name: 'anomaly', details }, 0)
    expect(JSON.parse(message?.payload ?? '')).toMatchObject({ value: 1, class: 'anomaly', ...details })
  })
})
