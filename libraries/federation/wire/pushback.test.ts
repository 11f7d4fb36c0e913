import { Metadata } from '@grpc/grpc-js'
import { expect, it } from 'vitest'

import { Backoff } from '#util/backoff.ts'
import { PUSHBACK_TRAILER } from './protocol.ts'
import { toRetryableError, pushbackMs } from './pushback.ts'

function rejectedCall(value: string): Error {
  const metadata = new Metadata()
  metadata.set(PUSHBACK_TRAILER, value)
  return Object.assign(new Error('full'), { metadata })
}

const rejectedRequest = (value: string | undefined): Error =>
  toRetryableError('full', { headers: { 'retry-after': value } })

it.each([
  ['a gRPC pushback trailer', rejectedCall('30000'), 0, 30_000],
  ['a gRPC pushback trailer, with jitter', rejectedCall('30000'), 0.5, 37_500],
  ['a Retry-After header', rejectedRequest('30'), 0.5, 37_500],
  ['an excessive Retry-After', rejectedRequest('999999'), 0, 600_000],
  ['a Retry-After date without a Date header', rejectedRequest('Wed, 21 Oct 2026 07:28:00 GMT'), 0, 250],
  ['a negative pushback, which is ignored', rejectedCall('-1'), 0, 250],
  ['a response without Retry-After', rejectedRequest(undefined), 0, 250],
  ['an unrelated error', new Error('reset'), 0, 250],
])('chooses the expected retry delay (%s)', (_what, error, random, waitMs) => {
  expect(new Backoff(() => random).next(pushbackMs(error))).toBe(waitMs)
})
