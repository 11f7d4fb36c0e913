// Setup of the unit suite: fails any test that opens a socket, even if the code under test swallows the error.
import { Socket as Datagram } from 'node:dgram'
import { Server, Socket } from 'node:net'
import { afterEach } from 'vitest'

const attempts: string[] = []

function forbid(what: string): () => never {
  return () => {
    const error = new Error(
      `a unit test must not ${what}: name the file *.loopback.test.ts if it tests a protocol`,
    )
    attempts.push(error.stack ?? error.message)
    throw error
  }
}

Socket.prototype.connect = forbid('connect a socket')
Server.prototype.listen = forbid('listen on a socket')
Datagram.prototype.bind = forbid('bind a datagram socket')
Datagram.prototype.send = forbid('send a datagram')

afterEach(() => {
  const [first] = attempts.splice(0)
  if (first !== undefined) throw new Error(first)
})
