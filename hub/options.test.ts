// Both ends must detect a silently dropped connection within 30 s, for gRPC streams and HTTP transfers.
import { describe, expect, it } from 'vitest'
import { PING_AFTER } from '#federation/coordinator/server/sessions.ts'
import { KEEPALIVE } from '#federation/wire/channel.ts'
import { DEFAULT_MIN_THROUGHPUT, CHECKS_PER_WINDOW } from '#federation/wire/transfer/http.ts'
import { FIRST_MESSAGE_MS } from '#federation/wire/stream.ts'
import { DEFAULT_IDLE_MS, DEFAULT_KEEPALIVE_MS } from './options.ts'

describe('silently dropped connection', () => {
  it.each([
    { end: 'a pod or an agent, in a stream', milliseconds: KEEPALIVE.timeMs + KEEPALIVE.timeoutMs },
    { end: 'a pod or an agent, before the first message', milliseconds: FIRST_MESSAGE_MS },
    {
      end: 'a pod or an agent, in a transfer',
      milliseconds: DEFAULT_MIN_THROUGHPUT.windowMs * (1 + 1 / CHECKS_PER_WINDOW),
    },
    { end: 'the hub, in a stream', milliseconds: 2 * DEFAULT_KEEPALIVE_MS },
    { end: 'the hub, in a transfer', milliseconds: DEFAULT_IDLE_MS },
  ])('is detected within 30 s (by $end)', ({ milliseconds }) => {
    expect(milliseconds).toBeGreaterThan(0)
    expect(milliseconds).toBeLessThanOrEqual(30_000)
  })
})

it("expects an agent's ping before it sends its own", () => {
  expect(PING_AFTER * DEFAULT_KEEPALIVE_MS).toBeGreaterThan(KEEPALIVE.timeMs)
})
