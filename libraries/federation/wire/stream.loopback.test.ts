// Tests gRPC streams to the hub over real TLS: trust, tokens and reconnection.
import type { Metadata, ServerDuplexStream } from '@grpc/grpc-js'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { createHubClient } from './channel.ts'
import type { HubEndpoint } from './endpoint.ts'
import { type Assignment, ParticipationClient, type ParticipantMessage } from './generated/tributary.ts'
import { createSelfSigned } from './self-signed.ts'
import { type Send, type StreamOptions, keepStreamOpen } from './stream.ts'
import { Link } from './testing/link.ts'
import { testCertificate } from './testing/certificate.ts'
import { TestHub } from './testing/test-hub.ts'

type Call = ServerDuplexStream<ParticipantMessage, Assignment>

const hello: ParticipantMessage = {
  kind: { $case: 'hello', value: { campaign: 'c', softwareVersion: '1', round: 0 } },
}
const idle = (reason: string): Assignment => ({ kind: { $case: 'idle', value: { reason } } })

let hub: TestHub
let onCall: (call: Call) => void
let metadata: Metadata[]
let received: ParticipantMessage[]
let stop: AbortController
let running: Promise<unknown>[]

beforeEach(async () => {
  metadata = []
  received = []
  running = []
  stop = new AbortController()
  onCall = (call) => call.write(idle('WaitingForRound'))
  hub = await TestHub.start({
    participation: {
      participate: (call) => {
        metadata.push(call.metadata)
        call.on('data', (message: ParticipantMessage) => received.push(message))
        call.on('error', () => {})
        onCall(call)
      },
    },
  })
})

afterEach(async () => {
  stop.abort(new Error('the test is over'))
  await Promise.allSettled(running)
  hub.close()
})

interface StreamLog {
  readonly messages: Assignment[]
  readonly errors: string[]
  send: Send<ParticipantMessage>
}

function openStream(
  endpoint: HubEndpoint,
  changes: Partial<StreamOptions<ParticipantMessage, Assignment>> = {},
): StreamLog {
  const observed: StreamLog = { messages: [], errors: [], send: () => {} }
  const stream = keepStreamOpen<ParticipantMessage, Assignment>({
    open: () => {
      const client = createHubClient(ParticipationClient, endpoint)
      return { call: client.participate(), close: () => client.close() }
    },
    onOpen: (send) => {
      observed.send = send
      send(hello)
    },
    onMessage: (message) => observed.messages.push(message),
    onRetry: (error) => observed.errors.push(error.message),
    random: () => 0,
    signal: stop.signal,
    backoff: { initialMs: 20, maximumMs: 40 },
    ...changes,
  })
  running.push(stream)
  return observed
}

describe('keepStreamOpen', () => {
  it('sends a hello with the current token on every new stream', async () => {
    let count = 0
    const observed = openStream({ ...hub.endpoint, readToken: async () => `token-${++count}` })
    for (const streams of [1, 2, 3]) {
      await expect.poll(() => observed.messages.length).toBe(streams)
      await expect.poll(() => received.length).toBe(streams)
      hub.cutConnections()
    }
    expect(metadata.slice(0, 3).map((sent) => sent.get('authorization'))).toEqual([
      ['Bearer token-1'],
      ['Bearer token-2'],
      ['Bearer token-3'],
    ])
  })

  it('reports each message as sent once, also if the stream closes before it leaves', async () => {
    const observed = openStream(hub.endpoint)
    await new Promise<void>((resolve) => observed.send(hello, resolve))
    await expect.poll(() => received.length).toBe(2)
    let count = 0
    for (let i = 0; i < 3; i++) observed.send(hello, () => count++)
    stop.abort(new Error('stopped'))
    await expect(running[0]).rejects.toThrow('stopped')
    observed.send(hello, () => count++)
    expect(count).toBe(4)
  })

  it('reconnects after the hub closes the stream', async () => {
    onCall = (call) => {
      call.write(idle('WaitingForRound'))
      call.end()
    }
    const observed = openStream(hub.endpoint)
    await expect.poll(() => observed.messages.length).toBeGreaterThan(2)
    expect(observed.errors[0]).toBe('the hub ended the stream')
  })

  it('reconnects after the hub returns an error', async () => {
    onCall = (call) => {
      if (metadata.length < 3) call.emit('error', { code: 7, details: 'NotThisPod' })
      else call.write(idle('WaitingForRound'))
    }
    const observed = openStream(hub.endpoint)
    await expect.poll(() => observed.messages.length).toBe(1)
    expect(observed.errors).toEqual(['7 PERMISSION_DENIED: NotThisPod', '7 PERMISSION_DENIED: NotThisPod'])
  })

  it("reconnects when the hub's first message does not arrive in time", async () => {
    onCall = (call) => {
      if (metadata.length > 1) call.write(idle('WaitingForRound'))
    }
    const observed = openStream(hub.endpoint, { firstMessageMs: 300 })
    await expect.poll(() => observed.messages.length).toBe(1)
    expect(observed.errors).toContain('the hub sent nothing after the stream was opened')
  })

  it('reconnects when the link silently drops packets', async () => {
    const link = await Link.open({ port: hub.endpoint.port })
    const endpoint = { ...hub.endpoint, port: link.port }
    const open = () => {
      const client = createHubClient(ParticipationClient, endpoint, { timeMs: 100, timeoutMs: 400 })
      return { call: client.participate(), close: () => client.close() }
    }
    const observed = openStream(endpoint, { open })
    await expect.poll(() => observed.messages.length).toBe(1)
    link.silence()
    await expect.poll(() => observed.messages.length).toBe(2)
    link.close()
  })

  it('keeps retrying while the server is down', async () => {
    const observed = openStream({ ...hub.endpoint, port: 1 })
    await expect.poll(() => observed.errors.length).toBeGreaterThan(3)
    expect(observed.errors[0]).toContain('UNAVAILABLE')
  })

  it('rejects a server certificate from a different CA', async () => {
    const { authority } = await testCertificate()
    const observed = openStream({ ...hub.endpoint, authority })
    await expect.poll(() => observed.errors.length).toBeGreaterThan(0)
    expect(metadata).toEqual([])
  })

  it('hints at a TLS-terminating proxy when certificate verification fails', async () => {
    const { certificate } = await createSelfSigned('elsewhere', Date.now())
    const observed = openStream({ ...hub.endpoint, authority: certificate })
    await expect.poll(() => observed.errors[0]).toContain('must pass TCP through and not end TLS')
  })

  it('retries while the token is unreadable, and connects once the token can be read', async () => {
    let readable = false
    const readToken = async () => {
      if (!readable) throw new Error('no such file')
      return 'token'
    }
    const observed = openStream({ ...hub.endpoint, readToken })
    await expect.poll(() => observed.errors.length).toBeGreaterThan(0)
    expect(metadata).toEqual([])
    readable = true
    await expect.poll(() => observed.messages.length).toBe(1)
  })

  it("rejects with the signal's reason on abort and sends nothing more", async () => {
    const observed = openStream(hub.endpoint)
    await expect.poll(() => received.length).toBe(1)
    stop.abort(new Error('stopped'))
    await expect(running[0]).rejects.toThrow('stopped')
    observed.send(hello)
    expect(received).toHaveLength(1)
  })
})
