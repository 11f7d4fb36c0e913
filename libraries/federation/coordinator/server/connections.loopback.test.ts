// Tests many simultaneous clients over real TLS. A queued connection must not lose the bytes that its client has
// already sent.
import { once } from 'node:events'
import { connect, type TLSSocket } from 'node:tls'
import { expect, it } from 'vitest'
import { testCertificate } from '#federation/wire/testing/certificate.ts'
import { startMuxServer } from './server.ts'

it('serves all simultaneous clients even with a limit of one pending connection', async () => {
  const { key, certificate } = await testCertificate()
  const server = await startMuxServer({
    key,
    certificate,
    host: '127.0.0.1',
    port: 0,
    services: [],
    onRequest: (_request, response) => response.end('here'),
    keepaliveMs: 30_000,
    idleMs: 30_000,
    onConnectionError: () => undefined,
    limits: { maxConnections: 100, maxPending: 1 },
  })
  const sendRequest = async (): Promise<string> => {
    const options = {
      port: server.port,
      host: '127.0.0.1',
      rejectUnauthorized: false,
      ALPNProtocols: ['http/1.1'],
    }
    const socket: TLSSocket = connect(options)
    await once(socket, 'secureConnect')
    socket.write('GET / HTTP/1.1\r\nhost: test\r\nconnection: close\r\n\r\n')
    let text = ''
    for await (const part of socket.setEncoding('utf8')) text += String(part)
    return text.slice(-4)
  }
  const answers = await Promise.all(Array.from({ length: 40 }, sendRequest))
  await server.close()
  expect(new Set(answers)).toEqual(new Set(['here']))
})
