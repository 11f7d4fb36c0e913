// A proxy that makes a real broker appear to have the restrictions of other brokers.
import { type AddressInfo, type Socket, connect, createServer } from 'node:net'

import { onTestFinished } from 'vitest'

export const PACKET = { connect: 1, publish: 3, puback: 4, subscribe: 8, unsubscribe: 10 }

interface Packet {
  readonly type: number
  readonly bytes: Buffer
}

/** Returns a reply to send on the broker's behalf, or undefined to forward the client's packet. */
export type PacketRule = (packet: Packet) => { reply: number[]; closes?: boolean } | undefined

/** Rejects MQTT 5. With 3.1.1, Mosquitto applies max_inflight_messages (20 by default). */
export const withoutVersion5: PacketRule = ({ type, bytes }) =>
  type === PACKET.connect && bytes[8] === 5 ? { reply: [0x20, 2, 0, 1], closes: true } : undefined

/** Starts a proxy that stops when the test ends, and returns its address. Packets must be under 16 KiB. */
export async function startProxy(
  port: number,
  rule: PacketRule,
  onBrokerPacket: (packet: Packet) => void = () => {},
): Promise<string> {
  const server = createServer({ noDelay: true }, (client) => {
    const broker = connect({ port, host: '127.0.0.1', noDelay: true })
    client.on('error', () => {}).on('close', () => broker.end())
    broker.on('error', () => {}).on('close', () => client.end())
    onPackets(client, (packet) => {
      const answer = rule(packet)
      if (!answer) broker.write(packet.bytes)
      else client[answer.closes ? 'end' : 'write'](Buffer.from(answer.reply))
    })
    onPackets(broker, (packet) => {
      onBrokerPacket(packet)
      client.write(packet.bytes)
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => {
    server.close()
  })
  return `mqtt://127.0.0.1:${(server.address() as AddressInfo).port}`
}

function onPackets(socket: Socket, listener: (packet: Packet) => void): void {
  let rest = Buffer.alloc(0)
  socket.on('data', (data: Buffer) => {
    rest = Buffer.concat([rest, data])
    for (;;) {
      const [header = 0, low = 0, high = 0] = rest
      const length = low < 128 ? 2 + low : 3 + (low - 128) + high * 128
      if (rest.length < length) return
      listener({ type: header >> 4, bytes: rest.subarray(0, length) })
      rest = rest.subarray(length)
    }
  })
}
