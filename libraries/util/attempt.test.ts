import { expect, it } from 'vitest'
import { tryParseJson } from './attempt.ts'

it.each([
  { text: '{"a":1}', expected: { a: 1 } },
  { text: Buffer.from('null'), expected: null },
  { text: '{"a":', expected: undefined },
  { text: '', expected: undefined },
])('$text is parsed as $expected', ({ text, expected }) => {
  expect(tryParseJson(text)).toEqual(expected)
})
