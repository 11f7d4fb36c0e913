// Stable ports for test servers that restart on the same address.
import { once } from 'node:events'
import { type AddressInfo, type Server, createServer } from 'node:net'

/** These ports are below Linux's ephemeral range, so outgoing connections cannot take a stopped server's port. */
const STABLE_PORTS = { first: 20_000, count: 12_000 }
const MAX_TRIES = 50

async function listenOnStablePort(server: Server, host: string): Promise<void> {
  for (let tries = 1; ; tries++) {
    const port = STABLE_PORTS.first + Math.floor(Math.random() * STABLE_PORTS.count)
    server.listen(port, host)
    try {
      await once(server, 'listening')
      return
    } catch (error) {
      if (tries >= MAX_TRIES) throw error
    }
  }
}

const promised = new Set<number>()

/** Finds a currently free port for a server that will start later, and never the same one twice. */
export async function findStablePort(): Promise<number> {
  const server = createServer()
  await listenOnStablePort(server, '127.0.0.1')
  const { port } = server.address() as AddressInfo
  server.close()
  await once(server, 'close')
  if (promised.has(port)) return findStablePort()
  promised.add(port)
  return port
}
