import { describe, expect, it } from 'vitest'

import type { ColumnRole } from './columns.ts'
import { PrecisionCheck } from './precision.ts'

const ROLE: ColumnRole = { column: 0, title: 'column 1', classes: undefined }

function findLosses(values: readonly number[]): number[] {
  const precision = new PrecisionCheck()
  for (const [row, value] of values.entries()) precision.record(ROLE, row + 1, value)
  return precision.findLosses().map(({ place }) => place)
}

const rows = (value: (row: number) => number): number[] => Array.from({ length: 500 }, (_, row) => value(row))
/** Deterministic noise without a trend. */
const noise = (row: number): number => ((row * 7919) % 101) / 101 - 0.5

describe('float32 precision loss', () => {
  it.each([
    { name: 'Unix milliseconds', values: [1772434800000, 1772434800100, 1772434800200] },
    { name: 'Unix seconds at one-minute steps', values: rows((row) => 1.7724348e9 + 60 * row) },
    { name: 'spreadsheet serial dates with a time', values: rows((row) => 45992 + row / 1440) },
    { name: 'a large counter that resets', values: rows((row) => 5e8 + (row % 250)) },
    { name: 'large sequential device ids', values: rows((row) => 1e9 + row) },
    { name: 'a decreasing counter', values: rows((row) => 5e8 - row) },
  ])('is reported for $name', ({ values }) => {
    expect(findLosses(values)).toHaveLength(1)
  })
})

describe('float32 precision loss', () => {
  it.each([
    { name: 'seconds since midnight', values: rows((row) => row * 60) },
    { name: 'a counter of 7 digits', values: rows((row) => 1.6e7 + row) },
    { name: 'coordinates with 7 decimals', values: rows((row) => 52.52 + row * 1e-7) },
    { name: 'a pressure with many digits', values: rows((row) => 101325 + noise(row) / 100) },
    { name: 'large amounts in any order', values: rows((row) => 2e9 + noise(row) * 1e9) },
    { name: 'small values with full float64 precision', values: rows((row) => noise(row) / 3) },
    { name: 'a constant timestamp', values: rows(() => 1.7724348e9) },
  ])('is not reported for $name', ({ values }) => {
    expect(findLosses(values)).toEqual([])
  })
})
