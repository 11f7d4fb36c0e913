import { expect, it } from 'vitest'
import { parseDuration, parseTimeout } from './duration-parser.ts'

it.each([
  ['90s', 90],
  ['10m', 600],
  ['=10m', 600],
  ['1.5h', 5400],
  ['1d', 86_400],
  ['365d', 31_536_000],
  ['0.5s', 1],
  ['007s', 7],
])('reads %s as %d seconds in every flag', (text, seconds) => {
  expect([parseDuration(text), parseTimeout(text)]).toEqual([seconds, seconds])
})

it.each([
  ['0', 0],
  ['=0', 0],
  ['0s', 0],
  ['366d', 31_622_400],
  ['999999h', 3_599_996_400],
])('accepts %s only as a timeout', (text, seconds) => {
  expect(parseTimeout(text)).toBe(seconds)
  expect(() => parseDuration(text)).toThrow('Expected a time from 1s to 365d')
})

it.each(['', '24', 's', '-1s', '0.4s', '1.s', '1h30m', '500ms', '1w', '1e3s', ' 1s', '99999d'])(
  'rejects %j in every flag',
  (text) => {
    expect(() => parseDuration(text)).toThrow('Expected a time')
    expect(() => parseTimeout(text)).toThrow('Expected a duration')
  },
)
