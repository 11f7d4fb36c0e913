import { expect, it } from 'vitest'
import { getErrorMessage } from './errors.ts'

it.each<[unknown, string]>([
  [new Error('failed'), 'failed'],
  ['text', 'text'],
  [new AggregateError([new Error('IPv4 failed'), new Error('IPv6 failed')]), 'IPv4 failed; IPv6 failed'],
  [new AggregateError([new Error('detail')], 'summary'), 'summary'],
])('describes %o as "%s"', (error, message) => {
  expect(getErrorMessage(error)).toBe(message)
})
