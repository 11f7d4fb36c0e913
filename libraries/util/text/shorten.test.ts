import { expect, it } from 'vitest'
import { andMore, formatClauses, formatList, truncate, truncateBytes, truncateMiddle } from './shorten.ts'

it.each([
  [truncate('abcde', 5), 'abcde'],
  [truncate('abcdef', 5), 'abcd…'],
  [truncate('abcdef', 5, { ellipsis: '...' }), 'ab...'],
  [truncate('abcdef', 5, { keep: 5 }), 'abcde…'],
  [truncate('a😀bc', 3, { wellFormed: true }), 'a\uFFFD…'],
  [truncateMiddle('abcdef', 6), 'abcdef'],
  [truncateMiddle('abcdefg', 6), 'ab…efg'],
  [truncateBytes('äöü', 6), 'äöü'],
  [truncateBytes('äöüß', 6), 'ä…'],
  [andMore(0), ''],
  [formatList(['a', 'b'], 2), 'a, b'],
  [formatList([1, 2, 3, 4], 2), '1, 2 and 2 more'],
  [formatList(['a', 'b', 'c'], 2, '…'), 'a, b, …'],
  [formatClauses(['a', 'b'], 2), 'a; b'],
  [formatClauses(['a', 'b', 'c'], 2, ', '), 'a, b, and 1 more'],
])('shortened text %# is %j', (actual, expected) => {
  expect(actual).toBe(expected)
})
