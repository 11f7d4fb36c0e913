import { expect, it } from 'vitest'

import { applyPrediction, applyTimeout, initialState } from './decide.ts'
import { fillPayload } from './payload.ts'

it.each([
  ['{"devEui":"{device}","on":true}', 'a1', '{"devEui":"a1","on":true}'],
  ['{"id":"x-{device}"}', 'a","on":true,"b":"\\', '{"id":"x-a\\",\\"on\\":true,\\"b\\":\\"\\\\"}'],
  ['{"id":{device},"v":{value}}', '17', '{"id":"17","v":2.5}'],
  ['["\\"{value}",{device}]', '{value}$&', '["\\"2.5","{value}$&"]'],
  ['[{device}] at {value}', 'a"b', '[a"b] at 2.5'],
  ['{node} { device } {Value} {{value}}', 'a', '{node} { device } {Value} {2.5}'],
])('fills %s for the device %s', (template, device, want) => {
  expect(fillPayload(template, device, 2.5)).toBe(want)
})

const predict = (level: number) => ({ device: 'a1', timeMs: 0, level })

it('clamps the value of a set point, and has none for the fail-safe', () => {
  const payload = '{"tag":"{device}","value":{value}}'
  const rules = { setPoint: { maximum: 5, payload }, failSafe: { afterSeconds: 1, payload } }
  const state = applyPrediction(rules, initialState(0), predict(9), 0)
  expect(state.message?.payload).toBe('{"tag":"a1","value":5}')
  expect(applyTimeout(rules, state, 1000, 'a1').message?.payload).toBe('{"tag":"a1","value":null}')
})

it.each([
  { holdSeconds: 0, want: ['on 2', 'on 3', 'off 0'] },
  { holdSeconds: 60, want: ['on 2', 'on 2', 'off 0'] },
])('takes a new value for a new state only without holdSeconds: $holdSeconds', ({ holdSeconds, want }) => {
  const rules = {
    on: { level: 1, payload: 'on {value}' },
    off: { level: 1, payload: 'off {value}' },
    holdSeconds,
  }
  let state = initialState(0)
  expect(
    [2, 3, 0].map((level) => (state = applyPrediction(rules, state, predict(level), 0)).message?.payload),
  ).toEqual(want)
})
