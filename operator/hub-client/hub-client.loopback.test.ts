// Tests the operator's client against a hub that stops and restarts.
import { once } from 'node:events'
import { createSecureServer } from 'node:http2'
import { type AddressInfo, type Socket, connect, createServer } from 'node:net'
import { afterEach, describe, expect, it } from 'vitest'
import { operatorToken } from '#hub/testing/fakes.ts'
import { startTestHub } from '#hub/testing/harness.ts'
import type { TestHub } from '#hub/testing/harness.ts'
import type { HubOptions } from '#hub/options.ts'
import { until } from '#hub/testing/scenario.ts'
import { createHubCertificates } from '../bootstrap/certificates.ts'
import { createControlClient } from './hub-client.ts'
import { tryHubCall } from './hub-result.ts'

let test: TestHub | undefined
afterEach(async () => test?.close())

describe('change stream', () => {
  it('calls onDisconnect and onReconnect after a hub restart, but not for the first connection', async () => {
    const options: Partial<HubOptions> = {}
    test = await startTestHub(options)
    const { port } = test.hub
    const readToken = () => Promise.resolve(operatorToken)
    const errors: string[] = []
    const client = createControlClient(
      {
        endpoint: { host: '127.0.0.1', port, authority: test.authority, readToken },
        random: () => 0,
        onStreamError: (message) => errors.push(message),
      },
      () => Date.now(),
    )
    const stopping = new AbortController()
    let reconnects = 0
    let disconnects = 0
    const listener = {
      onChange: () => undefined,
      onDisconnect: () => void (disconnects += 1),
      onReconnect: () => void (reconnects += 1),
    }
    const watching = client.watch(listener, stopping.signal)
    const streams = async () => (await test?.registry.getSingleMetricAsString('tributary_hub_streams')) ?? ''
    await until(async () => (await streams()).includes('{service="Control"} 1'))
    expect(reconnects).toBe(0)
    Object.assign(options, { port })
    await test.restart()
    await until(() => reconnects === 1)
    expect(errors.length).toBeGreaterThan(0)
    expect(disconnects).toBe(1)
    stopping.abort()
    await watching
    client.close()
  })
})

describe('a hub with a certificate of another CA', () => {
  it('is reported as untrusted, with the remedy', async () => {
    const ours = await createHubCertificates(Date.now())
    const theirs = await createHubCertificates(Date.now())
    await using hub = createSecureServer({ cert: theirs.certificate, key: theirs.key })
    await once(hub.listen(0, '127.0.0.1'), 'listening')
    const { port } = hub.address() as AddressInfo
    const endpoint = {
      host: '127.0.0.1',
      port,
      authority: ours.authority,
      readToken: () => Promise.resolve(operatorToken),
    }
    const client = createControlClient({ endpoint, random: () => 0, onStreamError: () => undefined }, () =>
      Date.now(),
    )
    const result = await tryHubCall(() => client.getModel('uid'))
    client.close()
    expect(result).toEqual({
      kind: 'unreachable',
      isUntrusted: true,
      message: expect.stringContaining(
        'the Secret tributary-hub-tls was replaced: restore it and restart the operator, or restart',
      ) as string,
    })
  })
})

describe('connect timeout', () => {
  it('abandons a hanging connection and uses a new one for later calls', async () => {
    test = await startTestHub()
    const { port } = test.hub
    const swallowed: Socket[] = []
    const front = createServer((socket) => {
      // Simulates a replaced pod: the connection is neither answered nor closed.
      if (swallowed.length === 0) return void swallowed.push(socket)
      const hub = connect(port, '127.0.0.1')
      socket.pipe(hub).pipe(socket)
      for (const end of [socket, hub]) end.on('error', () => undefined)
    })
    await once(front.listen(0, '127.0.0.1'), 'listening')
    const errors: string[] = []
    const client = createControlClient(
      {
        endpoint: {
          host: '127.0.0.1',
          port: (front.address() as AddressInfo).port,
          authority: test.authority,
          readToken: () => Promise.resolve(operatorToken),
        },
        random: () => 0,
        onStreamError: (message) => errors.push(message),
        connectTimeoutMs: 1_000,
      },
      () => Date.now(),
    )
    const stopping = new AbortController()
    let reconnects = 0
    const watching = client.watch(
      { onChange: () => undefined, onReconnect: () => void (reconnects += 1) },
      stopping.signal,
    )
    await until(() => reconnects === 1)
    expect(errors[0]).toBe('no response within 1 s')
    expect(await client.getModel('x')).toMatchObject({ uid: 'x' })
    stopping.abort()
    await watching
    client.close()
    for (const socket of swallowed) socket.destroy()
    front.close()
  })
})

describe('unreachable hub', () => {
  it('appends the diagnosis to the error of a failed call', async () => {
    test = await startTestHub()
    const { port } = test.hub
    await test.hub.close()
    const client = createControlClient(
      {
        endpoint: {
          host: '127.0.0.1',
          port,
          authority: test.authority,
          readToken: () => Promise.resolve(operatorToken),
        },
        random: () => 0,
        onStreamError: () => undefined,
        diagnose: () => 'its node is off',
      },
      () => Date.now(),
    )
    await expect(client.getModel('x')).rejects.toThrow(/^UNAVAILABLE: .*; its node is off$/)
    client.close()
  })
})
