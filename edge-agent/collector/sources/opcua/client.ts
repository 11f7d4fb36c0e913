// Creates clients for an OPC UA server. The security mode is always the configured one; only the policy is negotiated.
import { X509Certificate } from 'node:crypto'
import { Socket } from 'node:net'

import { OPCUACertificateManager } from 'node-opcua-certificate-manager'
import {
  type ClientSecureChannelLayer,
  type EndpointDescription,
  LogLevel,
  MessageSecurityMode,
  OPCUAClient,
  SecurityPolicy,
  type StatusCode,
  StatusCodes,
  setLogLevel,
} from 'node-opcua-client'

import type { OpcUaSettings } from './settings.ts'
import type { Secret } from '../secret.ts'

type Security = OpcUaSettings['security']

export interface ClientOptions {
  readonly security: Security
  /** Directory for the collector's own certificate and for server certificates. */
  readonly certificatesFolder: string
  /** Kubernetes node name, used in the certificate. */
  readonly node: string
}

const NAME = 'Tributary'
const KEEPALIVE_MS = 10_000
const PEM = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g
/** In order of preference. Basic256Sha256 is first, so that existing connections keep it after an upgrade. */
const POLICIES = [
  SecurityPolicy.Basic256Sha256,
  SecurityPolicy.Aes256_Sha256_RsaPss,
  SecurityPolicy.Aes128_Sha256_RsaOaep,
]

// The library prints its own log lines, which include certificates.
setLogLevel(LogLevel.Emergency)

/** Trusts the server or CA certificates in the Secret's ca.crt. Without a ca.crt, trusts every server. */
class Certificates extends OPCUACertificateManager {
  readonly #trusted: readonly X509Certificate[] | undefined

  constructor(rootFolder: string, authority: string | undefined) {
    super({ rootFolder, disableFileWatchers: true })
    if (authority !== undefined) {
      this.#trusted = (authority.match(PEM) ?? []).map((pem) => new X509Certificate(pem))
    }
  }

  override async checkCertificate(certificate: Buffer | Buffer[]): Promise<StatusCode> {
    const [first = new Uint8Array()] = [certificate].flat()
    const server = new X509Certificate(first)
    const isTrusted = (one: X509Certificate) =>
      one.fingerprint256 === server.fingerprint256 ||
      (server.checkIssued(one) && server.verify(one.publicKey))
    const isGood = this.#trusted?.some(isTrusted) ?? true
    return await Promise.resolve(isGood ? StatusCodes.Good : StatusCodes.BadCertificateUntrusted)
  }
}

/** @param policy None creates the unsecured client used for endpoint discovery */
export async function createClient(
  { security, certificatesFolder, node }: ClientOptions,
  { authority }: Secret,
  policy: SecurityPolicy,
): Promise<OPCUAClient> {
  const certificates = new Certificates(certificatesFolder, authority)
  await certificates.initialize()
  return OPCUAClient.create({
    applicationName: NAME,
    clientName: NAME,
    // The default URI contains the pod name, but the certificate outlives the pod.
    applicationUri: `urn:tributary:${node}`,
    clientCertificateManager: certificates,
    securityMode: MessageSecurityMode[policy === SecurityPolicy.None ? 'None' : security],
    securityPolicy: policy,
    // The server may advertise a different, plant-internal address.
    endpointMustExist: false,
    // ReconnectingClient handles retries, so that each attempt uses the current Secret.
    connectionStrategy: { maxRetry: 0, initialDelay: 1000, maxDelay: 1000 },
    keepSessionAlive: true,
    keepAliveInterval: KEEPALIVE_MS,
  })
}

type Endpoint = Pick<EndpointDescription, 'securityMode' | 'securityPolicyUri'>

/** Throws if no endpoint has this mode and a supported policy. */
export function choosePolicy(security: Security, endpoints: readonly Endpoint[]): SecurityPolicy {
  const policy = findPolicy(security, endpoints)
  if (policy !== undefined) return policy
  const offered = [...new Set(endpoints.map(describeEndpoint))].join(', ') || 'nothing'
  const required =
    security === 'None' ? 'None' : `${security} with one of ${POLICIES.map(getPolicyName).join(', ')}`
  const usable = (['SignAndEncrypt', 'Sign', 'None'] as const).find((mode) => findPolicy(mode, endpoints))
  const alternative = usable === undefined ? '' : `, or set security: ${usable}`
  throw new Error(`the server offers ${offered}: enable ${required} on it${alternative}`)
}

function findPolicy(security: Security, endpoints: readonly Endpoint[]): SecurityPolicy | undefined {
  const uris = endpoints
    .filter(({ securityMode }) => securityMode === MessageSecurityMode[security])
    .map(({ securityPolicyUri }) => securityPolicyUri)
  return (security === 'None' ? [SecurityPolicy.None] : POLICIES).find((policy) => uris.includes(policy))
}

/** Prints only names known to the library, never server-supplied text, because the message leaves the node. */
function describeEndpoint({ securityMode, securityPolicyUri }: Endpoint): string {
  if (securityMode === MessageSecurityMode.None) return 'None'
  const policy = Object.values(SecurityPolicy).find((uri: string) => uri === securityPolicyUri)
  return `${MessageSecurityMode[securityMode]} (${policy ? getPolicyName(policy) : 'unknown policy'})`
}

function getPolicyName(policy: SecurityPolicy): string {
  return policy.slice(policy.indexOf('#') + 1)
}

/**
 * Resets the socket through the library's private API. After an orderly close, the kernel would keep retransmitting. An
 * old write could then overwrite a newer write that was sent on the next connection.
 */
export function resetConnection(client: OPCUAClient): void {
  const channel = (client as { _secureChannel?: ClientSecureChannelLayer | null })._secureChannel
  const socket = (channel?.getTransport() as { _socket?: unknown } | undefined)?._socket
  if (socket instanceof Socket && !socket.destroyed) socket.resetAndDestroy()
}
