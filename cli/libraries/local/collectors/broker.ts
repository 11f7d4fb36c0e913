// The embedded MQTT broker. It listens only on 127.0.0.1 and queues nothing: a slow subscriber slows the
// publishers and the other subscribers, and a disconnected one misses messages.
import { once } from 'node:events'
import { createServer, type AddressInfo, type Socket } from 'node:net'
import { Aedes, type Client } from 'aedes'
import { InvalidFolderError } from '../folder/errors.ts'

export interface Broker {
  readonly url: string
  /** Counts the collectors' connections that have subscribed. Each sensor has one on each node. */
  countSensors(): number
  close(): Promise<void>
}

/** The form of a collector's generated client id. */
const COLLECTOR_ID = /^tributary-[0-9a-f]{13}$/

const STALL_SECONDS = 3

/** Port 0 selects a free one. */
export async function startBroker(port: number, warn: (line: string) => void): Promise<Broker> {
  const aedes = await Aedes.createBroker({
    preConnect: (_client, packet, accept) => {
      // The queue of a persistent session has no limit, and each acknowledgment searches it.
      packet.clean = true
      delete packet.properties?.sessionExpiryInterval
      accept(null, true)
    },
  })
  const subscribed = new Set<string>()
  aedes.on('subscribe', (_subscriptions, { id }) => {
    if (COLLECTOR_ID.test(id)) subscribed.add(id)
  })
  // A busy collector would lose readings, so it keeps the 60 s of Aedes' own drainTimeout.
  aedes.on('client', (client) => {
    if (!COLLECTOR_ID.test(client.id)) disconnectIfStalled(client, warn)
  })
  const sockets = new Set<Socket>()
  const server = createServer({ noDelay: true }, (socket) => {
    sockets.add(socket.once('close', () => sockets.delete(socket)))
    aedes.handle(socket)
  })
  const close = async (): Promise<void> => {
    server.close()
    for (const socket of sockets) socket.destroy()
    await new Promise<void>((resolve) => aedes.close(resolve))
  }
  try {
    await once(server.listen(port, '127.0.0.1'), 'listening')
  } catch (error) {
    await close()
    const { code } = error as NodeJS.ErrnoException
    const cause = code === 'EADDRINUSE' ? 'the port is in use' : `cannot listen (${String(code)})`
    throw new InvalidFolderError([`--broker-port ${port}: ${cause}; choose another, or 0 for a free one`])
  }
  const url = `mqtt://127.0.0.1:${(server.address() as AddressInfo).port}`
  return { url, countSensors: () => subscribed.size, close }
}

function disconnectIfStalled({ id, conn }: Client, warn: (line: string) => void): void {
  let stalledSeconds = 0
  const timer = setInterval(() => {
    if (conn.destroyed) clearInterval(timer)
    else if (conn.writableNeedDrain && ++stalledSeconds > STALL_SECONDS) {
      const client = JSON.stringify(id.slice(0, 80))
      warn(
        `the broker disconnected client ${client}, which read too slowly and held up the others for ${STALL_SECONDS} s`,
      )
      conn.destroy()
    }
  }, 1000).unref()
  conn.on('drain', () => (stalledSeconds = 0))
}
