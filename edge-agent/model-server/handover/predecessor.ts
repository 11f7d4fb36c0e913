// The new agent's side of a handover; see protocol.ts. An agent of 0.4.0, or one without `agent.surge`, cannot hand
// over. The new agent then reports that it is ready, so that Kubernetes stops the old one, and waits for the port.
import type { Logger } from 'pino'

import { retry } from '#util/retry.ts'
import { sleep } from '#util/sleep.ts'

import { SettingsError } from '../../settings-error.ts'
import type { Port } from '../http/listener.ts'
import { getSocketPath } from '../sync-protocol.ts'
import { isListening } from '../unix-socket.ts'
import { Channel } from './channel.ts'
import { describeAddress, getHandoverPath, HANDOVER_TIMEOUT_MS, MESSAGES } from './protocol.ts'

const POLL_MS = 50
/** An agent closes its port right after its Unix socket. If the port stays in use, another program has it. */
const MAX_BIND_ATTEMPTS = 600

interface PredecessorOptions {
  readonly stateFolder: string
  readonly host?: string | undefined
  readonly port: number
  readonly log: Logger
  readonly signal: AbortSignal
}

export interface Replacement {
  readonly port: Pick<Port, 'listen'>
  /** The models that the predecessor serves and this agent cannot load. */
  readonly missing: readonly string[]
  readonly signalReady: () => Promise<void>
  /** Reads what the predecessor has written since this agent started. */
  readonly catchUp: () => Promise<void>
}

export class Predecessor {
  readonly #options: PredecessorOptions
  readonly #channel: Channel | undefined

  /** Returns the agent that uses the state directory, if any. It is paused if it supports that. */
  static async find(options: PredecessorOptions): Promise<Predecessor | undefined> {
    const channel = await Channel.connect(getHandoverPath(options.stateFolder)).catch(() => undefined)
    channel?.setTimeout(HANDOVER_TIMEOUT_MS)
    if ((await channel?.receive()) === MESSAGES.paused) return new Predecessor(options, channel)
    channel?.close()
    return (await isListening(getSocketPath(options.stateFolder))) ? new Predecessor(options) : undefined
  }

  private constructor(options: PredecessorOptions, channel?: Channel) {
    this.#options = options
    this.#channel = channel
    options.log.info(
      { handsOver: channel !== undefined },
      'another agent is running; loading the models first',
    )
  }

  /** Resolves once this agent has the port and the state directory. Rejects if it would serve less than the other. */
  async replace(replacement: Replacement): Promise<void> {
    const { missing } = replacement
    this.#options.signal.throwIfAborted()
    if (missing.length > 0 && (await this.#isRunning())) {
      const remedy = 'see this log for the cause, or delete the old pod to replace it anyway'
      throw new SettingsError(`cannot load ${missing.join(', ')}, so the old agent keeps serving; ${remedy}`)
    }
    if (!(await this.#takeOver(replacement))) await this.#outlast(replacement)
  }

  async #takeOver({ port, catchUp }: Replacement): Promise<boolean> {
    const channel = this.#channel
    if (!channel || (await channel.ask(describeAddress(this.#options))) !== MESSAGES.port) return false
    await catchUp()
    await port.listen(channel.listener)
    // The connection stays open, so that the old agent notices if this one exits.
    channel.setTimeout(0)
    channel.send(MESSAGES.serving)
    this.#options.log.info({ hasSameSocket: channel.listener !== undefined }, 'took over from the old agent')
    return true
  }

  async #outlast({ port, missing, signalReady, catchUp }: Replacement): Promise<void> {
    const { log, signal } = this.#options
    this.#channel?.close()
    log.warn('the old agent cannot hand over its port; requests may fail for a moment when it stops')
    // The port is free if this pod has an address of its own.
    const hasPort = await port.listen().then(
      () => true,
      () => false,
    )
    if (missing.length === 0) await signalReady()
    // An agent of 0.4.0 unlinks agent.sock when it stops, even if the socket is no longer its own.
    while (await this.#isRunning()) await sleep(POLL_MS, signal)
    await catchUp()
    if (hasPort) return
    await retry(port.listen, async (error, attempt) => {
      if (attempt >= MAX_BIND_ATTEMPTS) throw error
      await sleep(POLL_MS, signal)
    })
  }

  async #isRunning(): Promise<boolean> {
    return await isListening(getSocketPath(this.#options.stateFolder))
  }
}
