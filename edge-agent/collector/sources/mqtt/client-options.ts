// Builds MQTT.js client options from a broker's address and Secret.
import type { IClientOptions } from 'mqtt'

import type { Secret } from '../secret.ts'

const PORTS = { mqtt: 1883, mqtts: 8883, ws: 80, wss: 443 }
/** Size limit of a WebSocket message, which may contain several MQTT packets. */
const MAX_FRAME_BYTES = 16 * 1024 * 1024

export function toClientOptions(address: string, secret: Secret): IClientOptions {
  const { protocol: scheme, hostname, port, pathname } = new URL(address)
  const protocol = scheme.slice(0, -1) as keyof typeof PORTS
  const { username, password, authority, certificate, key } = secret
  const forTls = {
    ...(authority !== undefined && { ca: authority }),
    ...(certificate !== undefined && { cert: certificate }),
    ...(key !== undefined && { key }),
  }
  return {
    protocol,
    // Otherwise MQTT.js keeps a Buffer for each of the 65,536 packet identifiers, about 7 MB.
    writeCache: false,
    port: port === '' ? PORTS[protocol] : Number(port),
    // MQTT.js builds a URL for WebSockets, in which an IPv6 address keeps its brackets.
    ...(protocol.startsWith('ws')
      ? { hostname, path: pathname, wsOptions: { maxPayload: MAX_FRAME_BYTES } }
      : { host: hostname.replace(/^\[(.+)\]$/, '$1') }),
    ...(username !== undefined && { username }),
    ...(password !== undefined && { password }),
    // Pass certificates only for TLS schemes. MQTT.js uses TLS whenever it has a certificate.
    ...((protocol === 'mqtts' || protocol === 'wss') && forTls),
  }
}
