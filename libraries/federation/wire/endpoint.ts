// Client connection settings for the hub or an edge controller: address, server trust and token.
import { X509Certificate } from 'node:crypto'
import { type PeerCertificate, checkServerIdentity } from 'node:tls'

import { tryCall } from '#util/attempt.ts'
import type { Interceptor } from '@grpc/grpc-js'
import type { Parent } from './generated/tributary.ts'
import { CONTROLLER_SERVER_NAME, HUB_SERVER_NAME } from './protocol.ts'

const MAX_CERTIFICATE_LENGTH = 64 * 1024

export interface HubEndpoint {
  readonly host: string
  readonly port: number
  /**
   * The only trusted certificates, as PEM: the CAs or, if pinned, the server's own certificate. Read for each new
   * connection, so a getter can follow a rotation.
   */
  readonly authority: string
  /** The name to verify in the server's certificate, whatever the address. Defaults to the hub's name. */
  readonly serverName?: string
  /** If true, the server's certificate must equal `authority`. A certificate signed by `authority` is rejected. */
  readonly pinned?: boolean
  /** Called for every request, because tokens rotate. */
  readonly readToken: () => Promise<string>
  /** Called when the server rejects the token. */
  readonly onTokenRejected?: () => void
  readonly proxy?: URL | undefined
  /** Sees every gRPC message in both directions, and may change it. */
  readonly interceptor?: Interceptor
  /** Called before every HTTP request. If it throws, the request is not sent. */
  readonly onRequest?: (request: { method: string; path: string; headers?: Record<string, string> }) => void
}

/** Builds the endpoint of an edge controller. The endpoint pins the certificate that the hub supplied. */
export function controllerEndpoint(
  { tier, address, certificate }: Parent,
  readToken: HubEndpoint['readToken'],
): HubEndpoint {
  const place = parseHubAddress(address)
  if (certificate.length > MAX_CERTIFICATE_LENGTH || !isCertificate(certificate)) {
    const given = `${certificate.length} characters`
    throw new Error(
      `certificate of the edge controller of ${tier}: ${given}; expected one X.509 certificate in PEM`,
    )
  }
  return { ...place, authority: certificate, serverName: CONTROLLER_SERVER_NAME, pinned: true, readToken }
}

export interface ServerIdentity {
  readonly ca: string
  readonly servername: string
  readonly checkServerIdentity: (host: string, certificate: PeerCertificate) => Error | undefined
}

/** Returns the TLS options that authenticate this endpoint's server. */
export function serverIdentity({ authority, serverName, pinned }: HubEndpoint): ServerIdentity {
  const servername = serverName ?? HUB_SERVER_NAME
  const pinnedDer = pinned === true ? new X509Certificate(authority).raw : undefined
  return {
    ca: authority,
    servername,
    checkServerIdentity: (_host, certificate) => {
      if (pinnedDer && !pinnedDer.equals(certificate.raw))
        return new Error('the server certificate does not match the pinned certificate')
      return checkServerIdentity(servername, certificate)
    },
  }
}

export function isCertificate(pem: string): boolean {
  return tryCall(() => new X509Certificate(pem)) !== undefined
}

export function certificateId({ fingerprint256 }: X509Certificate): string {
  return fingerprint256.replaceAll(':', '').toLowerCase().slice(0, 32)
}

/** Parses `host:port`. IPv6 addresses must be in brackets. */
export function parseHubAddress(address: string): { host: string; port: number } {
  const match = /^(?:\[([0-9A-Fa-f:.]+)\]|([A-Za-z0-9._-]+)):(\d{1,5})$/.exec(address)
  const host = match?.[1] ?? match?.[2]
  const port = Number(match?.[3])
  if (host === undefined || port < 1 || port > 65_535) {
    throw new Error(
      `hub address ${JSON.stringify(address)}: expected host:port, such as 192.0.2.10:30843 or [2001:db8::1]:30843`,
    )
  }
  return { host, port }
}

/** `host:port`, with brackets around an IPv6 address. */
export function formatHubAddress({ host, port }: { host: string; port: number }): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}
