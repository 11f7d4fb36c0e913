import { expect, it } from 'vitest'
import { formatAge, formatBytes, formatDuration, formatNumber, formatShare, toWords } from './format.ts'

it.each([
  [0, '0'],
  [0.912_345, '0.9123'],
  [-3.5, '-3.5'],
  [123_456.7, '123,457'],
  [0.000_012_34, '1.23e-5'],
  [3e12, '3.00e+12'],
  [Number.NaN, '–'],
  [null, '–'],
])('formats the number %s as %s', (value, text) => {
  expect(formatNumber(value)).toBe(text)
})

it.each([
  [0, '0%'],
  [0.000_01, '<0.01%'],
  [0.0013, '0.13%'],
  [0.9999, '>99.9%'],
  [1, '100%'],
  [0 / 0, '–'],
])('formats the share %s as %s', (value, text) => {
  expect(formatShare(value)).toBe(text)
})

it.each([
  [0, '0 B'],
  [999, '999 B'],
  [1000, '1 kB'],
  [999_999, '1 MB'],
  [48_240_000_000, '48.2 GB'],
  [5e18, '5,000 PB'],
])('formats %s bytes as %s', (value, text) => {
  expect(formatBytes(value)).toBe(text)
})

it.each([
  [0.26, '0.3 s'],
  [9.99, '10 s'],
  [59.6, '1 min'],
  [1000, '16 min 40 s'],
  [3605, '1 h'],
  [200_000, '2 d 7 h'],
])('formats %s seconds as %s', (value, text) => {
  expect(formatDuration(value)).toBe(text)
})

it.each([
  ['2026-01-02T03:00:02Z', 'just now'],
  ['2026-01-02T02:58:10Z', '1 min ago'],
  ['2026-01-04T04:00:00Z', 'in 2 d'],
  ['', '–'],
])('formats the time "%s" as %s', (time, text) => {
  expect(formatAge(time, Date.parse('2026-01-02T03:00:00Z'))).toBe(text)
})

it.each([
  ['RollingOut', 'Rolling out'],
  ['invalidTime', 'Invalid time'],
  ['OOMKilled', 'OOMKilled'],
  ['10,000', '10,000'],
])('writes %s as "%s"', (identifier, text) => {
  expect(toWords(identifier)).toBe(text)
})
