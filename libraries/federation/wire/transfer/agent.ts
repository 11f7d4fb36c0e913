// Creates HTTPS agents whose connections neither hang nor give up too early while they are set up.
import { Agent, type AgentOptions } from 'node:https'

export interface Tunnel {
  readonly proxy: URL
  /** For the proxy's response and the TLS handshake together. */
  readonly timeoutMs: number
}

export function createAgent(options: AgentOptions, tunnel: Tunnel | undefined): Agent {
  return tunnel ? new TunnelAgent(options, tunnel) : new Agent(options)
}

/** A request has no socket until its tunnel is open, and destroying it has no effect before then. */
class TunnelAgent extends Agent {
  readonly #tunnel: Tunnel

  constructor(options: AgentOptions, tunnel: Tunnel) {
    super({ ...options, proxyEnv: { HTTPS_PROXY: tunnel.proxy.href } })
    this.#tunnel = tunnel
  }

  override createConnection(...[options, callback]: Parameters<Agent['createConnection']>) {
    const { proxy, timeoutMs } = this.#tunnel
    const socket = super.createConnection(options, (error, stream) => {
      clearTimeout(timer)
      callback?.(error, stream)
    })
    const message = `no connection through the proxy ${proxy.host} within ${timeoutMs / 1000} s`
    const timer = setTimeout(() => socket?.destroy(new Error(message)), timeoutMs).unref()
    return socket
  }
}
