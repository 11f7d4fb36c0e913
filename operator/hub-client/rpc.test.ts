import { Metadata, status } from '@grpc/grpc-js'
import { expect, it } from 'vitest'
import { HubError } from './rpc.ts'

it.each([
  {
    code: status.UNAVAILABLE,
    // gRPC reports this when a peer accepts the connection and then closes it, as a proxy does if the hub is down.
    details: (time: string) =>
      `No connection established. Last error: Failed to connect (${time}). Resolution note: `,
    want: 'UNAVAILABLE: No connection established. Last error: Failed to connect.',
  },
  {
    code: status.DEADLINE_EXCEEDED,
    details: (time: string) => `Deadline exceeded after 10.001s,Call start time: ${time}`,
    want: 'DEADLINE_EXCEEDED: timed out',
  },
])('produces the same HubError message on every retry: $want', ({ code, details, want }) => {
  for (const time of ['2026-01-01T00:00:00.000Z', '2026-01-01T00:00:15.123Z']) {
    const failure = Object.assign(new Error('x'), { code, details: details(time), metadata: new Metadata() })
    expect(new HubError(failure).message).toBe(want)
  }
})
