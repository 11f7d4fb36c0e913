import { expect, it } from 'vitest'
import { keepWarnings, selectWarnings } from './report.ts'

const NAMED = ['KeyNotSent', 'KeyNotSent:model.lr', 'KeyNotSent:server_round']

it('keeps each code and each named key once', () => {
  expect(selectWarnings([...NAMED, ...NAMED].reverse())).toEqual(NAMED)
})

it.each([
  'server_round',
  'SamePartition:key',
  'KeyNotSent:',
  'KeyNotSent:two words',
  'KeyNotSent:4321.5',
  'KeyNotSent:key\n',
  `KeyNotSent:${'k'.repeat(64)}`,
  [['KeyNotSent:key']],
])('drops %j', (warning) => {
  expect(selectWarnings([warning])).toEqual([])
})

it('limits the number of keys', () => {
  expect(selectWarnings(Array.from({ length: 99 }, (_, index) => `KeyNotSent:k${index}`))).toHaveLength(16)
})

it('withholds the keys under privacy', () => {
  expect(keepWarnings({ warnings: NAMED }).warnings).toEqual(['KeyNotSent'])
})
