// Unix sockets in the state directory, which two agents use while one replaces the other.
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { chmod, rename } from 'node:fs/promises'
import { connect, type Server } from 'node:net'
import { dirname, join } from 'node:path'

/**
 * Listens at `path`, and atomically replaces a socket that is there. Node.js unlinks the path that a server was bound
 * to when it closes. That is a temporary path here, so closing never removes the socket of a later process.
 */
export async function listenAt(server: Server, path: string, mode?: number): Promise<void> {
  // No longer than the final names, because a socket's path has at most 107 bytes.
  const temporary = join(dirname(path), `.${randomBytes(4).toString('hex')}`)
  await once(server.listen(temporary), 'listening')
  try {
    if (mode !== undefined) await chmod(temporary, mode)
    await rename(temporary, path)
  } catch (error) {
    server.close()
    throw error
  }
}

export async function isListening(path: string): Promise<boolean> {
  const socket = connect(path)
  return await once(socket, 'connect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy())
}
