// A loopback relay in front of a test hub that ends TLS with a test certificate, to record what a collector really sends.
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { type TLSSocket, connect, createServer } from 'node:tls'
import { HUB_SERVER_NAME } from '#federation/wire/protocol.ts'
import type { TestCertificate } from '#federation/wire/testing/certificate.ts'

export interface Tap {
  readonly port: number
  /** Everything that clients have sent, decrypted. */
  readonly sent: () => Buffer
  /** Stops forwarding without closing anything, as a cut cable does. */
  readonly silence: () => void
  /** Ends all connections, and forwards new ones again. */
  readonly reset: () => void
  readonly close: () => void
}

export async function startTap(
  { key, certificate }: TestCertificate,
  findHub: () => { port: number; authority: string },
): Promise<Tap> {
  const chunks: Buffer[] = []
  const sockets: TLSSocket[] = []
  let isSilent = false
  const forward = (from: TLSSocket, to: TLSSocket): void => {
    sockets.push(from)
    from.on('data', (chunk: Buffer) => {
      if (!isSilent) to.write(chunk)
    })
    from
      .on('error', () => undefined)
      .on('close', () => {
        if (!isSilent) to.destroy()
      })
  }
  const ALPNProtocols = ['h2']
  const server = createServer({ key, cert: certificate, ALPNProtocols }, (client) => {
    const { port, authority } = findHub()
    const hub = connect({
      host: '127.0.0.1',
      port,
      ca: authority,
      servername: HUB_SERVER_NAME,
      ALPNProtocols,
    })
    client.on('data', (chunk: Buffer) => chunks.push(chunk))
    forward(client, hub)
    forward(hub, client)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const reset = (): void => {
    for (const socket of sockets.splice(0)) socket.destroy()
    isSilent = false
  }
  return {
    port: (server.address() as AddressInfo).port,
    sent: () => Buffer.concat(chunks),
    silence: () => void (isSilent = true),
    reset,
    close: () => {
      server.close()
      reset()
    },
  }
}
