import { expect, it } from 'vitest'

import { CookieJar } from './cookies.ts'

const many = (from: number): string[] => Array.from({ length: 20 }, (_, at) => `c${at}=1`).slice(from)

it.each([
  ['drops attributes', ['a=1; Path=/; HttpOnly', 'b = x=y '], 'a=1; b=x=y'],
  ['keeps the latest value', ['a=1', 'a=2'], 'a=2'],
  ['deletes a cookie', ['a=1', 'b=2; Max-Age=05', 'a=; Max-Age=0'], 'b=2'],
  ['skips what is malformed or too long', ['a', '=1', 'b=\u0001', `c=${'x'.repeat(5000)}`], ''],
  ['keeps the 16 newest cookies', many(0), many(4).join('; ')],
])('%s', (_, headers, expected) => {
  const jar = new CookieJar()
  jar.store(headers)
  expect(jar.format()).toBe(expected)
})
