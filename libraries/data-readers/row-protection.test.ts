import { expect, it } from 'vitest'

import { assertUnitProtectable } from './row-protection.ts'

it.each([
  { settings: { grows: true }, want: 'is reread' },
  { settings: { splitsGroups: true }, want: 'a Groups split' },
  { settings: { stratified: true }, want: 'a Stratified split' },
  { settings: { window: { rows: 2 } }, want: 'link its rows' },
  { settings: { stepSeconds: 2 }, want: 'link its rows' },
  { settings: { columns: [{ carryForwardSeconds: 5 }] }, want: 'link its rows' },
  { settings: { frames: true }, want: 'delayed labels or frames' },
])('rejects $settings only under a Rows guarantee', ({ settings, want }) => {
  expect(() => assertUnitProtectable(settings)).not.toThrow()
  expect(() => assertUnitProtectable({ ...settings, protectedUnit: {} })).toThrow(want)
})
