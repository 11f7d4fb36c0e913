// Authenticates requests. The API server presents its front-proxy client certificate and names the user in headers.
// Those headers count only on a connection with that certificate.
import type { IncomingMessage } from 'node:http'
import { TLSSocket } from 'node:tls'
import * as z from 'zod'
import { ApiError } from '../kube/errors.ts'

export interface FrontProxy {
  /** PEM, possibly several certificates. */
  readonly authority: string
  /** The accepted common names. Empty: any. */
  readonly names: readonly string[]
  readonly userHeaders: readonly string[]
  readonly uidHeaders: readonly string[]
  readonly groupHeaders: readonly string[]
  readonly extraPrefixes: readonly string[]
}

export interface User {
  readonly user: string
  readonly uid: string | undefined
  readonly groups: string[]
  readonly extra: Record<string, string[]>
}

const ONLY_API_SERVER = 'only the Kubernetes API server may call this port'
const List = z.array(z.string()).nullable()

/** Returns undefined if the cluster has no aggregation layer. */
export function parseFrontProxy(data: Record<string, string> = {}): FrontProxy | undefined {
  const authority = data['requestheader-client-ca-file'] ?? ''
  if (authority.trim() === '') return undefined
  const list = (key: string): string[] => List.parse(JSON.parse(data[`requestheader-${key}`] ?? '[]')) ?? []
  const headers = (key: string): string[] => list(key).map((name) => name.toLowerCase())
  return {
    authority,
    names: list('allowed-names'),
    userHeaders: headers('username-headers'),
    uidHeaders: headers('uid-headers'),
    groupHeaders: headers('group-headers'),
    extraPrefixes: headers('extra-headers-prefix'),
  }
}

/** The TLS server must have verified the client's certificate against `proxy.authority` alone. */
export function authenticate(request: IncomingMessage, proxy: FrontProxy | undefined): User {
  if (!proxy) throw unauthorized(ONLY_API_SERVER)
  const problem = checkCertificate(request, proxy)
  if (problem !== undefined) throw unauthorized(`${ONLY_API_SERVER}: ${problem}`)
  // Node.js decodes headers as Latin-1; Kubernetes sends UTF-8.
  const read = (...names: readonly string[]): string[] =>
    names
      .flatMap((name) => request.headersDistinct[name] ?? [])
      .map((value) => Buffer.from(value, 'latin1').toString())
  const user = read(...proxy.userHeaders).find((name) => name !== '')
  if (user === undefined) throw unauthorized('the API server named no user')
  const extra = proxy.extraPrefixes.flatMap((prefix) =>
    Object.keys(request.headersDistinct)
      .filter((name) => name.startsWith(prefix))
      .map((name) => [decodeURIComponent(name.slice(prefix.length)), read(name)] as const),
  )
  const [uid] = read(...proxy.uidHeaders)
  return { user, uid, groups: read(...proxy.groupHeaders), extra: Object.fromEntries(extra) }
}

function checkCertificate({ socket }: IncomingMessage, { names }: FrontProxy): string | undefined {
  // A resumed TLS session can be `authorized` without any certificate.
  const certificate = socket instanceof TLSSocket && socket.getPeerX509Certificate()
  if (!certificate) return 'the client has no certificate'
  if (!socket.authorized)
    return `its certificate fails with ${String(socket.authorizationError)}; requestheader-client-ca-file must include the root CA`
  const name: unknown = certificate.toLegacyObject().subject.CN
  const isAllowed = names.length === 0 || names.some((allowed) => allowed === name)
  return isAllowed ? undefined : 'the name in its certificate is not in requestheader-allowed-names'
}

function unauthorized(message: string): ApiError {
  return new ApiError({ status: 401, reason: 'Unauthorized', message })
}
