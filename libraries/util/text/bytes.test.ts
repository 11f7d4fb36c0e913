import { expect, it } from 'vitest'
import { formatBinaryBytes, formatBytes, formatBytesIn, formatMiB } from './bytes.ts'

it.each([
  [formatBytes(0), '0 B'],
  [formatBytes(6_740_000), '6.74 MB'],
  [formatBytes(6_740_000, 2), '6.7 MB'],
  [formatBytes(797_400, 2), '797 kB'],
  [formatBytes(999_600), '1 MB'],
  [formatBinaryBytes(512), '512 bytes'],
  [formatBinaryBytes(1.5 * 2 ** 30), '1.5 GiB'],
  [formatBytesIn(1025, 'KiB', 'ceil'), '2 KiB'],
  [formatBytesIn(2.5e9, 'GB'), '2.5 GB'],
  [formatMiB(2 ** 21 - 1, 'floor'), '1 MiB'],
  [formatMiB(-1), '0.0 MiB'],
])('size %# is %j', (actual, expected) => {
  expect(actual).toBe(expected)
})
