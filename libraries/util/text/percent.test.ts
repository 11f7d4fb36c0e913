import { expect, it } from 'vitest'
import { formatPercent } from './percent.ts'

it.each([
  [0, '0.0 %', '0 %'],
  [1e-9, '<0.1 %', '<1 %'],
  [0.0004, '<0.1 %', '<1 %'],
  [0.0006, '0.1 %', '<1 %'],
  [0.125, '12.5 %', '13 %'],
  [0.9994, '99.9 %', '>99 %'],
  [0.9996, '>99.9 %', '>99 %'],
  [1 - Number.EPSILON, '100.0 %', '100 %'],
  [1, '100.0 %', '100 %'],
])('shows the share %d as %s, or without decimals as %s', (share, precise, coarse) => {
  expect([formatPercent(share), formatPercent(share, 0)]).toEqual([precise, coarse])
})
