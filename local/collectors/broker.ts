// The embedded MQTT 3.1.1 broker. It listens only on 127.0.0.1 and queues nothing: a slow subscriber slows the
// publishers, and a disconnected one misses messages.
import { once } from 'node:events'
import { createServer, type AddressInfo, type Socket } from 'node:net'
import { Aedes } from 'aedes'
import { InvalidFolderError } from '../folder/errors.ts'

export interface Broker {
  readonly url: string
  /** Counts the collectors' connections that have subscribed. Each sensor has one on each node. */
  countSensors(): number
  close(): Promise<void>
}

/** The form of a collector's generated client id. */
const COLLECTOR_ID = /^tributary-[0-9a-f]{13}$/

/** Port 0 selects a free one. */
export async function startBroker(port: number): Promise<Broker> {
  const aedes = await Aedes.createBroker({
    preConnect: (_client, packet, accept) => {
      // The queue of a persistent session has no limit, and each acknowledgment searches it.
      packet.clean = true
      accept(null, true)
    },
  })
  const subscribed = new Set<string>()
  aedes.on('subscribe', (_subscriptions, { id }) => {
    if (COLLECTOR_ID.test(id)) subscribed.add(id)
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
