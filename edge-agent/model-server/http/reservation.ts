// Reserves memory for a request, from when its headers arrive until the response or a disconnect.
import { finished } from 'node:stream/promises'

import type { HttpBindings } from '@hono/node-server'

import type { RequestBudget, Reservation } from './request-budget.ts'
import type { Exchange, Reply } from './exchange.ts'

/** Fixed cost of a request's objects and headers. */
const OVERHEAD_BYTES = 16 * 1024
const DISCARD_MS = 2_000

export async function withReservation(
  exchange: Exchange,
  budget: RequestBudget,
  handle: (memory: Reservation) => Promise<Reply>,
): Promise<Reply> {
  const memory = budget.open()
  const release = () => memory.shrinkTo(0)
  try {
    memory.add(OVERHEAD_BYTES)
    const response = await handle(memory)
    // The socket takes a short reply at once.
    if (response.body.length <= OVERHEAD_BYTES) release()
    else afterResponse(exchange.bindings, release)
    return response
  } catch (error) {
    release()
    throw error
  }
}

function afterResponse(bindings: HttpBindings | undefined, callback: () => void): void {
  if (!bindings || bindings.incoming.socket.destroyed) {
    callback()
    return
  }
  const { socket } = bindings.incoming
  const done = () => {
    socket.off('close', done)
    callback()
  }
  bindings.outgoing.once('close', done)
  // A pipelined response that was never started emits no close event.
  socket.setMaxListeners(0).once('close', done)
}

/** Drains a rejected request's body, because many clients read the response only after sending everything. */
export async function discardBody(exchange: Exchange, budget: RequestBudget): Promise<void> {
  const { incoming, outgoing } = exchange.bindings ?? {}
  if (!incoming || incoming.readableEnded || incoming.destroyed) return
  incoming.on('data', (chunk: Buffer) => budget.noteDiscarded(chunk.byteLength)).resume()
  // Without keep-alive, responding closes the connection. A client that is still sending would see only a reset.
  if (outgoing?.shouldKeepAlive === false)
    await finished(incoming, { signal: AbortSignal.timeout(DISCARD_MS) }).catch(() => undefined)
}
