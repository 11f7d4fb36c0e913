import { expect, it } from 'vitest'
import { wrap } from './wrap.ts'

it.each([
  ['fills a line exactly', 'one two three', 7, ['one two', 'three']],
  ['breaks a line that is one character too long', 'one two', 6, ['one', 'two']],
  ['keeps a long word whole', '/var/lib/data is full', 8, ['/var/lib/data', 'is full']],
  ['keeps repeated spaces inside a line', 'a  b', 8, ['a  b']],
  ['never breaks at an infinite width', 'one two three', Infinity, ['one two three']],
  ['returns one line for an empty text', '', 8, ['']],
])('%s', (_what, text, width, lines) => {
  expect(wrap(text, width)).toEqual(lines)
})
