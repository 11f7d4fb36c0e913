// Serves the offered files over UDP. It sends at most one datagram for each that it receives, and never retransmits.
// The server of the `coap` package is not used, because it buffers uploads without a limit and hashes the whole file
// for each block. This one uses only that package's message codec.
import { createSocket } from 'node:dgram'
import { once } from 'node:events'

import type { Logger } from 'pino'

import { respondToCoap } from './coap-response.ts'
import type { FindFile } from './offer.ts'
import { BYTES_PER_SECOND, SendBudget } from './send-budget.ts'

export interface FileServerOptions {
  /** If absent, all interfaces. */
  readonly host: string | undefined
  readonly port: number
  readonly isIpv6: boolean
  readonly find: FindFile
  readonly log: Logger
}

/** Returns a function that closes the port. */
export async function openCoapPort({
  host,
  port,
  isIpv6,
  find,
  log,
}: FileServerOptions): Promise<() => void> {
  const socket = createSocket(isIpv6 ? 'udp6' : 'udp4')
  const budget = new SendBudget()
  let messageId = 0
  let dropped = 0
  socket.on('message', (datagram, peer) => {
    messageId = (messageId + 1) & 0xffff
    const response = respondToCoap(datagram, find, messageId)
    // send() throws for port 0.
    if (!response || peer.port === 0) return
    // A datagram that cannot be sent is like a lost one: the client repeats its request.
    if (budget.take(peer.address, response.length, performance.now()))
      socket.send(response, peer.port, peer.address, () => {})
    else if (Number.isInteger(Math.log2(++dropped)))
      log.warn(
        { address: peer.address, dropped, bytesPerSecond: BYTES_PER_SECOND },
        'dropped CoAP requests above the rate limit',
      )
  })
  try {
    await once(socket.bind({ port, ...(host !== undefined && { address: host }) }), 'listening')
  } catch (error) {
    socket.close()
    throw error
  }
  socket.on('error', (error) => log.error({ error: String(error) }, 'failed to receive a CoAP request'))
  return () => socket.close()
}
