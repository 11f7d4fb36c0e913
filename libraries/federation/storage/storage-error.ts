// Errors of the registry and S3 clients. They quote no credentials, queries or whole response bodies. Only the caller
// knows where its settings come from, so it adds the remedy for each kind.
import type { Fetch } from './http/client.ts'

export type StorageErrorKind =
  /** The Docker config or the AWS variables are malformed. */
  | 'InvalidSettings'
  /** The credentials are missing or wrong. */
  | 'Unauthenticated'
  | 'Denied'
  | 'NotFound'
  /** A registry does not accept a manifest's content, usually because of a media type. */
  | 'ManifestRejected'
  /** The server answered a TLS handshake with plain HTTP. */
  | 'PlainHttp'
  | 'UntrustedCertificate'
  | 'Failed'

export class StorageError extends Error {
  override name = 'StorageError'
  readonly kind: StorageErrorKind
  /** The HTTP status, or 0 if there was no response. */
  readonly status: number

  constructor(kind: StorageErrorKind, message: string, options: ErrorOptions & { status?: number } = {}) {
    super(message, options)
    this.kind = kind
    this.status = options.status ?? 0
  }
}

const PLAIN_HTTP = /wrong version number|packet length too long/
const UNTRUSTED = /^(UNABLE_TO_(VERIFY_LEAF|GET_ISSUER)|(DEPTH_ZERO_)?SELF_SIGNED_CERT)/

/** Replaces OpenSSL's text for the two usual mistakes. Other errors pass unchanged. */
export function explainTlsErrors(fetch: Fetch): Fetch {
  return async (url, request) => {
    try {
      return await fetch(url, request)
    } catch (cause) {
      const { message = '', code } = cause as Partial<NodeJS.ErrnoException>
      const { host } = new URL(url)
      // eslint-disable-next-line tributary/no-message-parsing -- OpenSSL's cause is only in its message
      if (PLAIN_HTTP.test(message))
        throw new StorageError('PlainHttp', `${host} speaks plain HTTP, not HTTPS`, { cause })
      if (!UNTRUSTED.test(String(code))) throw cause
      throw new StorageError('UntrustedCertificate', `no trusted CA signed the certificate of ${host}`, {
        cause,
      })
    }
  }
}
