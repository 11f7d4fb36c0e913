import { Metadata } from '@grpc/grpc-js'
import { expect, it } from 'vitest'

import { Backoff } from './backoff.ts'
import { PUSHBACK_TRAILER } from './names.ts'
import { errorOfAnswer } from './pushback.ts'

function refusedCall(value: string): Error {
  const metadata = new Metadata()
  metadata.set(PUSHBACK_TRAILER, value)
  return Object.assign(new Error('full'), { metadata })
}

const refusedRequest = (value: string | undefined): Error =>
  errorOfAnswer('full', { headers: { 'retry-after': value } })

it.each([
  ['a call that names a time', refusedCall('30000'), 0, 30_000],
  ['a call, with jitter', refusedCall('30000'), 0.5, 37_500],
  ['a request that names a time', refusedRequest('30'), 0.5, 37_500],
  ['a time beyond all reason', refusedRequest('999999'), 0, 600_000],
  ['a date', refusedRequest('Wed, 21 Oct 2026 07:28:00 GMT'), 0, 250],
  ['a call that is not to be repeated', refusedCall('-1'), 0, 250],
  ['no time', refusedRequest(undefined), 0, 250],
  ['another error', new Error('reset'), 0, 250],
])(
  'after %s a client waits as long as it was asked to, or by its own steps',
  (_what, error, random, waitMs) => {
    expect(new Backoff(() => random).next(error)).toBe(waitMs)
  },
)
