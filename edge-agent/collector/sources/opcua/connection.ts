// Keeps a session with an OPC UA server, such as a PLC. Reconnects when the session ends or the server stops
// responding. Import this file lazily: the library is as large as the rest of the collector.
import { type ClientSession, type OPCUAClient, SecurityPolicy, UserTokenType } from 'node-opcua-client'

import { getErrorMessage } from '#util/errors.ts'
import { sleep } from '#util/sleep.ts'

import type { Problem } from '../../problems.ts'
import { type ClientOptions, choosePolicy, createClient, resetConnection } from './client.ts'
import type { Secret } from '../secret.ts'
import { ReconnectingClient, type ReconnectOptions } from '../reconnecting-client.ts'

export interface OpcUaOptions extends ReconnectOptions, ClientOptions {
  /** How long to wait before retrying a node that the server rejected. */
  readonly retryMs?: number | undefined
}

const TIMEOUT_MS = 5_000
/** Small PLCs need many seconds for a handshake, or to subscribe to hundreds of nodes. */
export const SETUP_MS = 60_000
const CLOSE_MS = 2_000
const RETRY_MS = 5_000

/** Tracks the lifetime of one connection and applies request timeouts. */
export class Link {
  readonly #controller = new AbortController()

  get signal(): AbortSignal {
    return this.#controller.signal
  }

  end(cause: string): void {
    this.#controller.abort(new Error(cause))
  }

  /** Awaits a request. Rejects if the connection ends, and ends the connection if the request times out. */
  async wait<Result>(request: Promise<Result>, timeoutMs = TIMEOUT_MS): Promise<Result> {
    const settled = new AbortController()
    const timeout = async (): Promise<never> => {
      await sleep(timeoutMs, AbortSignal.any([this.signal, settled.signal]))
      this.end(`the server did not respond within ${timeoutMs / 1000} s`)
      throw this.signal.reason
    }
    try {
      return await Promise.race([request, timeout()])
    } finally {
      settled.abort()
    }
  }
}

export abstract class OpcUaConnection extends ReconnectingClient<OpcUaOptions> {
  /** Why the connection is closing. Reported right away, because closing is slow if the server hangs. */
  #closingProblem: Problem | undefined

  override get problem(): Problem | undefined {
    return this.#closingProblem ?? super.problem
  }

  /** Uses the session until the link ends, and then rejects. */
  protected abstract serve(session: ClientSession, link: Link): Promise<never>

  /** Rejects when the link ends. */
  protected async waitForRetry(link: Link): Promise<void> {
    await sleep(this.options.retryMs ?? RETRY_MS, link.signal)
  }

  protected override async connectOnce(secret: Secret, signal: AbortSignal): Promise<string> {
    const { address, security } = this.options
    const link = new Link()
    signal.addEventListener('abort', () => link.end('stopped'), { once: true, signal: link.signal })
    let client = await createClient(this.options, secret, SecurityPolicy.None)
    try {
      await link.wait(client.connect(address), SETUP_MS)
      const policy = choosePolicy(security, await link.wait(client.getEndpoints(), SETUP_MS))
      if (policy !== SecurityPolicy.None) {
        await close(client)
        client = await createClient(this.options, secret, policy)
        await link.wait(client.connect(address), SETUP_MS)
      }
      for (const event of ['connection_lost', 'close', 'abort'] as const) {
        client.on(event, () => link.end('the server closed the connection'))
      }
      const session = await link.wait(logIn(client, secret), SETUP_MS)
      session.on('session_closed', () => link.end('the server closed the session'))
      return await this.serve(session, link)
    } catch (error) {
      const cause = getFirstLine(error)
      this.#closingProblem = { reason: 'SourceUnreachable', message: `${address}: ${cause}` }
      return cause
    } finally {
      link.end('the connection is closed')
      await close(client)
      this.#closingProblem = undefined
    }
  }
}

export function getFirstLine(error: unknown): string {
  // eslint-disable-next-line tributary/no-message-parsing -- node-opcua appends lines of details
  return getErrorMessage(error).split('\n')[0] ?? ''
}

async function logIn(client: OPCUAClient, { username, password = '' }: Secret): Promise<ClientSession> {
  return await client.createSession(
    username === undefined
      ? { type: UserTokenType.Anonymous }
      : { type: UserTokenType.UserName, userName: username, password },
  )
}

/** Tries to close the session cleanly, because PLCs allow few sessions. Resets the socket on timeout. */
async function close(client: OPCUAClient): Promise<void> {
  try {
    await new Link().wait(client.disconnect(), CLOSE_MS)
  } catch {
    resetConnection(client)
  }
}
