// Authenticates requests. The API server presents its front-proxy client certificate and names the user in headers.
// Those headers count only on a connection with that certificate.
import type { IncomingMessage } from 'node:http'
import { TLSSocket } from 'node:tls'
import { z } from 'zod'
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
  if (!proxy || !isFrontProxy(request, proxy))
    throw unauthorized('only the Kubernetes API server may call this port')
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

function isFrontProxy({ socket }: IncomingMessage, { names }: FrontProxy): boolean {
  if (!(socket instanceof TLSSocket)) return false
  // A resumed TLS session can be `authorized` without any certificate.
  const certificate = socket.getPeerX509Certificate()
  if (!socket.authorized || !certificate) return false
  const name: unknown = certificate.toLegacyObject().subject.CN
  return names.length === 0 || names.some((allowed) => allowed === name)
}

function unauthorized(message: string): ApiError {
  return new ApiError({ status: 401, reason: 'Unauthorized', message })
}
