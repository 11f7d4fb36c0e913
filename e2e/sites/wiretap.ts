// A TLS proxy between a site and the hub. It presents the hub's own certificate, and records all traffic decrypted.
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { type TLSSocket, connect, createServer } from 'node:tls'
import type { Center } from './center.ts'

export interface Wiretap extends Disposable {
  readonly port: number
  /** All bytes that the site has sent. gRPC headers are compressed, so a search for text may miss them. */
  readonly getSent: () => Buffer
  readonly getReceived: () => Buffer
  readonly setCut: (isCut: boolean) => void
}

/** Forwards data from one socket to the other, and appends each chunk to the returned list. */
function relay(from: TLSSocket, to: TLSSocket): Buffer[] {
  const chunks: Buffer[] = []
  from.on('data', (chunk: Buffer) => chunks.push(chunk)).on('error', () => undefined)
  from.once('close', () => to.destroy()).pipe(to)
  return chunks
}

export async function startWiretap({ folder, port }: Pick<Center, 'folder' | 'port'>): Promise<Wiretap> {
  const [cert, key] = await Promise.all(
    ['tls.crt', 'tls.key'].map((name) => readFile(join(folder, 'keys', name))),
  )
  const sent: Buffer[][] = []
  const received: Buffer[][] = []
  const open = new Set<TLSSocket>()
  let isCut = false
  const server = createServer({ cert, key, ALPNProtocols: ['h2', 'http/1.1'] }, (site) => {
    if (isCut) return void site.destroy()
    const ALPNProtocols = site.alpnProtocol ? [site.alpnProtocol] : []
    const hub = connect({ host: '127.0.0.1', port, ALPNProtocols, rejectUnauthorized: false })
    open.add(site.once('close', () => open.delete(site)))
    sent.push(relay(site, hub))
    received.push(relay(hub, site))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const setCut = (value: boolean): void => {
    isCut = value
    if (value) for (const site of open) site.destroy()
  }
  return {
    port: (server.address() as AddressInfo).port,
    getSent: () => Buffer.concat(sent.flat()),
    getReceived: () => Buffer.concat(received.flat()),
    setCut,
    [Symbol.dispose]: () => {
      setCut(true)
      server.close()
    },
  }
}
