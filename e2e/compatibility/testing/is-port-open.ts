// Checks whether a local port accepts connections.
import { once } from 'node:events'
import { connect } from 'node:net'

export async function isPortOpen(port: number): Promise<boolean> {
  const socket = connect({ host: '127.0.0.1', port })
  return await once(socket, 'connect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy())
}
