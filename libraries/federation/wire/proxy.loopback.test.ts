// Tests gRPC and HTTP through a real proxy. Nothing listens at the hub's address, so a direct connection would fail.
import { afterEach, expect, it } from 'vitest'

import { createHubClient } from './channel.ts'
import type { HubEndpoint } from './endpoint.ts'
import { type Assignment, ParticipationClient } from './generated/tributary.ts'
import { HubHttp } from './transfer/http.ts'
import { blobPath } from './protocol.ts'
import { TestHub } from './testing/test-hub.ts'
import { TestProxy } from './testing/test-proxy.ts'

const ends: (() => void)[] = []
afterEach(() => {
  for (const end of ends.splice(0)) end()
})

async function start(): Promise<{ hub: TestHub; proxy: TestProxy; endpoint: HubEndpoint }> {
  const participation = {
    participate: (call: { write: (assignment: Assignment) => unknown; end: () => unknown }) => {
      call.write({ kind: { $case: 'idle', value: { reason: 'WaitingForRound' } } })
      call.end()
    },
  }
  const hub = await TestHub.start({ participation })
  const proxy = await TestProxy.start(hub.endpoint.port)
  ends.push(
    () => hub.close(),
    () => proxy.close(),
  )
  const url = new URL(proxy.url)
  url.username = 'edge'
  url.password = 'p@ss'
  return { hub, proxy, endpoint: { ...hub.endpoint, host: 'localhost', port: 1, proxy: url } }
}

it("tunnels gRPC calls through the proxy and verifies the hub's certificate", async () => {
  const { proxy, endpoint } = await start()
  const client = createHubClient(ParticipationClient, endpoint)
  ends.push(() => client.close())
  const answer = await new Promise<string>((resolve) => {
    const stream = client.participate()
    stream.on('data', ({ kind }: Assignment) => resolve(kind?.$case ?? 'nothing'))
    stream.on('error', (error: Error) => resolve(error.message))
  })
  expect([answer, proxy.targets, proxy.credentials]).toEqual(['idle', ['localhost:1'], ['edge:p@ss']])
})

it('tunnels HTTP requests over one proxy connection and still detects stalls', async () => {
  const { hub, proxy, endpoint } = await start()
  const bytes = Buffer.alloc(3_000_000, 7)
  const path = blobPath(hub.addBlob(bytes).digest)
  const http = new HubHttp(endpoint)
  ends.push(() => http.destroy())
  const signal = AbortSignal.timeout(180_000)
  const pace = { windowMs: 600, minimumBytes: 1 }
  for (let round = 0; round < 2; round++) {
    const response = await http.send({ method: 'GET', path, signal })
    expect(Buffer.concat((await response.toArray()) as Buffer[]).equals(bytes)).toBe(true)
  }
  expect([proxy.targets, proxy.credentials]).toEqual([['localhost:1'], ['edge:p@ss']])
  hub.faults = [{ silent: true }]
  await expect(http.send({ method: 'GET', path, signal, pace })).rejects.toThrow('stalled')
})
