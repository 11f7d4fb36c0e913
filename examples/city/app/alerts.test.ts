import { expect, it } from 'vitest'

import { type AlertState, updateAlert } from './alerts.ts'
import type { Prediction } from './prediction.ts'

const BLOCKED: Prediction = { device: 'A0A1', value: 1, timeMs: 0, modelVersion: 2, isStale: false }

/**
 * Input: b is blocked, c clear, = the previous prediction again, s the same but stale, u blocked by the untrained model.
 * Output: . is no alert, A an alert, ? a stale alert.
 */
function run(input: string): string {
  let prediction: Prediction = BLOCKED
  let state: AlertState | undefined = undefined
  return input.replaceAll(/./g, (letter, timeMs: number) => {
    prediction = '=s'.includes(letter)
      ? { ...prediction, isStale: letter === 's' }
      : { ...BLOCKED, timeMs, value: letter === 'c' ? 0 : 1, modelVersion: letter === 'u' ? 1 : 2 }
    state = updateAlert(state, prediction)
    if (!state.alert) return '.'
    return state.alert.isStale ? '?' : 'A'
  })
}

it.each([
  { name: 'raises an alert at the second prediction in a row', input: 'cbbb', want: '..AA' },
  { name: 'ignores single predictions', input: 'bcbcb', want: '.....' },
  { name: 'ends an alert once the lane stays clear', input: 'bbcbcccc', want: '.AAAA...' },
  { name: 'counts a repeated prediction once', input: 'b==bc==', want: '...AAAA' },
  { name: 'ignores the untrained model', input: 'uuubb', want: '....A' },
  { name: 'does not join predictions across an outage', input: 'bsbb', want: '...A' },
  { name: 'keeps an alert while its node is lost, and marks it', input: 'bbss=b', want: '.A??AA' },
])('$name', ({ input, want }) => {
  expect(run(input)).toBe(want)
})

it('keeps the time at which the alert was raised', () => {
  const state = [10, 20, 30].reduce<AlertState | undefined>(
    (before, timeMs) => updateAlert(before, { ...BLOCKED, timeMs }),
    undefined,
  )
  expect(state?.alert).toEqual({ segment: 'A0A1', sinceMs: 20, isStale: false })
})
