// Loopback TCP proxy that adds a fixed delay each way, with no limit on bytes in flight. It is a separate process so
// that it shares no event loop with the endpoints. Arguments: <target port> <round trip in ms>. Prints its port as
// JSON.
import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'

async function startDelayProxy(targetPort: number, roundTripMs: number): Promise<number> {
  const configure = (socket: Socket): void => {
    socket.setNoDelay(true)
    socket.on('error', () => socket.destroy())
  }
  const server = createServer({ pauseOnConnect: true }, (near) => {
    configure(near)
    // The TCP handshake takes one round trip before any data flows.
    setTimeout(() => {
      const far = connect(targetPort, '127.0.0.1')
      configure(far)
      forwardWithDelay(near, far, roundTripMs / 2)
      forwardWithDelay(far, near, roundTripMs / 2)
      near.resume()
    }, roundTripMs)
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}

function forwardWithDelay(from: Socket, to: Socket, delayMs: number): void {
  from.on('data', (chunk) => setTimeout(() => to.write(chunk), delayMs))
  from.on('end', () => setTimeout(() => to.end(), delayMs))
  from.on('close', () => setTimeout(() => to.destroy(), delayMs))
}

const [targetPort, roundTripMs] = process.argv.slice(2).map(Number)
const port = await startDelayProxy(targetPort ?? Number.NaN, roundTripMs ?? Number.NaN)
process.stdout.write(`${JSON.stringify({ port })}\n`)
