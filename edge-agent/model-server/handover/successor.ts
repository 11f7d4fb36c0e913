// The old agent's side of a handover; see protocol.ts. Only the agent's own user may connect.
import { createServer, type Socket } from 'node:net'

import type { Logger } from 'pino'

import type { SerialQueue } from '#util/serial-queue.ts'

import type { Port } from '../http/listener.ts'
import { listenAt } from '../unix-socket.ts'
import { Channel } from './channel.ts'
import {
  describeAddress,
  DRAIN_MS,
  getHandoverPath,
  HANDOVER_TIMEOUT_MS,
  LINGER_MS,
  MESSAGES,
} from './protocol.ts'

export interface OfferOptions {
  readonly stateFolder: string
  readonly address: Parameters<typeof describeAddress>[0]
  readonly port: Port
  /** Serializes the changes to the state directory. */
  readonly passes: SerialQueue
  /** Persists what the successor continues with. */
  readonly save: () => Promise<void>
  /** Stops all writes to the state directory that `passes` does not serialize. */
  readonly retire: () => Promise<void>
  readonly log: Logger
  readonly signal: AbortSignal
}

export class HandoverOffer {
  readonly #options: OfferOptions
  readonly #server = createServer({ pauseOnConnect: true }, (socket) => this.#enqueue(socket))
  readonly #failure = Promise.withResolvers<never>()
  #isReplaced = false
  #draining: Promise<void> | undefined

  constructor(options: OfferOptions) {
    this.#options = options
  }

  /** Rejects if the successor exits before this agent. This agent must then restart, because its state is stale. */
  get failure(): Promise<never> {
    return this.#failure.promise
  }

  async open(): Promise<void> {
    const { stateFolder, log } = this.#options
    await listenAt(this.#server, getHandoverPath(stateFolder), 0o600).catch((error: unknown) =>
      log.error({ error: String(error) }, 'cannot offer a handover; the next upgrade may lose requests'),
    )
  }

  /** Closes the port, and waits for its requests. */
  async close(): Promise<void> {
    const { port, signal } = this.#options
    this.#server.close()
    if (this.#isReplaced && signal.aborted) await (this.#draining ?? port.drain(DRAIN_MS, LINGER_MS))
    // Without a signal, this process restarts, and should do so at once.
    else await port.close(signal.aborted ? DRAIN_MS : 0)
  }

  #enqueue(socket: Socket): void {
    const { passes, log } = this.#options
    passes.add(async () => {
      let channel: Channel | undefined
      try {
        channel = Channel.accept(socket)
        await this.#handOver(channel)
        log.warn('the new agent did not take over; resuming')
      } catch (error) {
        log.error({ error: String(error) }, 'failed to hand over; resuming')
      }
      channel?.close()
    })
  }

  /** Never returns once the successor serves, so that no later install runs in this process. */
  async #handOver(channel: Channel): Promise<void> {
    const { address, port, save, retire, log, signal } = this.#options
    channel.setTimeout(HANDOVER_TIMEOUT_MS)
    log.info('a new agent is starting; pausing model updates')
    const wanted = await channel.ask(MESSAGES.paused)
    if (wanted === undefined || signal.aborted) return
    await save()
    const isSameAddress = wanted === describeAddress(address)
    if ((await channel.ask(MESSAGES.port, isSameAddress ? port.server : undefined)) !== MESSAGES.serving)
      return
    channel.setTimeout(0)
    this.#isReplaced = true
    this.#server.close()
    if (isSameAddress) this.#draining = port.drain(DRAIN_MS)
    log.info({ isSameAddress }, 'handed over to the new agent')
    await retire().catch((error: unknown) =>
      log.error({ error: String(error) }, 'failed to close the journal'),
    )
    await channel.closed
    if (!this.#options.signal.aborted)
      this.#failure.reject(new Error('the agent that took over has exited; restarting'))
    await new Promise(() => undefined)
  }
}
