import { expect, it } from 'vitest'

import { DatasetConfiguration } from './configuration.ts'
import { assertNoRowsChosen, assertRowsProtectable, mayShareRows } from './row-protection.ts'

it.each([
  { settings: {}, want: false },
  { settings: { time: { column: 't' }, groupBy: ['id'] }, want: false },
  { settings: { window: { rows: 1, order: 'RowsFirst' } }, want: false },
  { settings: { window: { rows: 2, order: 'RowsFirst' } }, want: true },
  { settings: { ahead: 1 }, want: true },
  { settings: { labelsFrom: { file: 'labels.csv', withinSeconds: 5 } }, want: true },
  { settings: { frames: true }, want: true },
])('tells whether samples share rows with $settings', ({ settings, want }) => {
  expect(mayShareRows(DatasetConfiguration.parse({ path: '/a.csv', labelColumns: ['y'], ...settings }))).toBe(
    want,
  )
})

it.each([
  { traits: { grows: true }, want: 'is reread' },
  { traits: { sharesRows: true }, want: 'samples share rows' },
  { traits: { ignoresLabels: true }, want: "the EdgeModel's ignore" },
  { traits: { splitsGroups: true }, want: 'Groups' },
  { traits: { stratified: true }, want: 'Stratified' },
])('rejects $traits', ({ traits, want }) => {
  expect(() => assertRowsProtectable(traits)).toThrow(want)
})

it('accepts only skipped samples that every model would skip, and quotes no count', () => {
  expect(() => assertNoRowsChosen({ brokenLine: 7, strayFile: 7, undeclaredClass: 0 })).not.toThrow()
  for (const skipped of [{ undeclaredClass: 7 }, { missingLabel: 7 }, { missingValue: 7 }])
    expect(() => assertNoRowsChosen(skipped)).toThrow(/^\D+choose the rows\D+$/)
})
