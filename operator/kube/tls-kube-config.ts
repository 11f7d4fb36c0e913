// Makes the settings `proxy-url` and `tls-server-name` of a kubeconfig work on Node.js 26 as they do in kubectl.
import type { Agent, RequestOptions } from 'node:https'
import { isIP } from 'node:net'
import type { Duplex } from 'node:stream'
import { checkServerIdentity, type ConnectionOptions } from 'node:tls'
// Import this file directly, because the package's index would add its WebSocket and tar clients to the bundles.
import { KubeConfig } from '@kubernetes/client-node/dist/config.js'

/** The handshake needs its own timeout, because the request does not have the socket yet and so cannot close it. */
const HANDSHAKE_SECONDS = 30

export class TlsKubeConfig extends KubeConfig {
  /** The agents that `delayUntilHandshake` has already patched. The library reuses its agents. */
  readonly #delayed = new WeakSet<Agent>()

  override async applyToHTTPSOptions(options: RequestOptions): Promise<void> {
    await super.applyToHTTPSOptions(options)
    const agent = options.agent as Agent
    const { server, proxyUrl, tlsServerName = '' } = this.getCurrentCluster() ?? {}
    if (isIP(tlsServerName)) {
      Object.assign(options, toAddressCheck(tlsServerName))
      Object.assign(agent.options, toAddressCheck(tlsServerName))
    }
    if (proxyUrl && server?.startsWith('https:') && !this.#delayed.has(agent)) {
      this.#delayed.add(agent)
      delayUntilHandshake(agent)
    }
  }
}

/** Node.js rejects an IP address as the server's name, so the address is only compared with the certificate. */
function toAddressCheck(address: string): ConnectionOptions {
  return {
    servername: '',
    checkServerIdentity: (_host, certificate) => checkServerIdentity(address, certificate),
  }
}

/**
 * Makes a proxy agent hold back each socket until its TLS handshake is complete. During the handshake, the socket may
 * have unread bytes from the server, and Node.js fails a request that gets such a socket.
 */
function delayUntilHandshake(agent: Agent): void {
  const create = agent.createConnection.bind(agent)
  agent.createConnection = (options, done) => {
    const wait = (error: Error | null, socket: Duplex): void => {
      if (error) return done?.(error, socket)
      const message = `no TLS handshake through the proxy within ${HANDSHAKE_SECONDS} s`
      const timer = setTimeout(() => socket.destroy(new Error(message)), HANDSHAKE_SECONDS * 1000).unref()
      const finish = (failure?: Error): void => {
        clearTimeout(timer)
        socket.off('error', finish)
        done?.(failure ?? null, socket)
      }
      socket.once('secureConnect', finish).once('error', finish)
    }
    // The agent for SOCKS returns its socket, and the agent for HTTP passes it to the callback.
    const socket = create(options, wait)
    if (socket) wait(null, socket)
    return undefined
  }
}
