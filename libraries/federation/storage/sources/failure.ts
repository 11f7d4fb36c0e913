// Turns any failure of a download into a reason, and a message with a remedy and without secrets.
import { toPublicUri } from '#federation/artifact/origin.ts'
import { DigestMismatchError, FileTooLargeError, HttpStatusError } from '../http/download.ts'
import { SourceDeniedError } from '../http/source-policy.ts'
import { StorageError, type StorageErrorKind } from '../storage-error.ts'
import { getCredentialKey } from './https.ts'
import { SourceError, type Variables } from './source.ts'

export interface FailedDownload {
  readonly storageUri: string
  /** Where the credentials belong. */
  readonly place: string
  readonly variables: Variables | undefined
  /** The server named the digest, so a mismatch is its fault or the network's. */
  readonly isDigestDeclared: boolean
}

const REASONS_BY_STATUS = new Map([
  [401, 'AccessDenied'],
  [403, 'AccessDenied'],
  [404, 'NotFound'],
])
const REASONS_BY_KIND: Partial<Record<StorageErrorKind, string>> = {
  InvalidSettings: 'CredentialsInvalid',
  Unauthenticated: 'AccessDenied',
  Denied: 'AccessDenied',
  NotFound: 'NotFound',
  PlainHttp: 'PlainHttp',
  UntrustedCertificate: 'UntrustedCertificate',
}
const MAX_DETAIL_LENGTH = 800

export function toSourceError(error: unknown, download: FailedDownload): SourceError {
  const uri = toPublicUri(download.storageUri)
  if (error instanceof DigestMismatchError && !download.isDigestDeclared) {
    const message = `the file at ${uri} has digest ${error.actual}; expected ${error.expected}, which spec.source.digest names`
    return new SourceError('DigestMismatch', message, { isPermanent: true })
  }
  const chain = listCauses(error)
  const { reason, isPermanent } = classify(chain)
  const message = `${uri}: ${describe(chain)}${getRemedy(reason, download)}`
  return new SourceError(reason, message, { isPermanent })
}

function listCauses(error: unknown): Error[] {
  if (!(error instanceof Error)) return [new Error(String(error))]
  // It replaces OpenSSL's text.
  if (error instanceof StorageError) return [error]
  // Node.js reports the failures of a host's several addresses in an error without a message.
  const cause: unknown = error instanceof AggregateError ? error.errors[0] : error.cause
  return [error, ...(cause instanceof Error ? listCauses(cause) : [])]
}

function classify(chain: readonly Error[]): Pick<SourceError, 'reason' | 'isPermanent'> {
  const known = chain.find((error) => error instanceof SourceError)
  if (known) return known
  if (chain.some((error) => error instanceof FileTooLargeError))
    return { reason: 'ModelTooLarge', isPermanent: true }
  // A denied source is retried, because the chart's allowlist or the DNS record may change.
  if (chain.some((error) => error instanceof SourceDeniedError))
    return { reason: 'SourceNotAllowed', isPermanent: false }
  return { reason: chain.map(getReason).find(Boolean) ?? 'DownloadFailed', isPermanent: false }
}

function getReason(error: Error): string | undefined {
  if (error instanceof StorageError) return REASONS_BY_KIND[error.kind]
  return error instanceof HttpStatusError ? REASONS_BY_STATUS.get(error.status) : undefined
}

function describe(chain: readonly Error[]): string {
  const text = chain.reduce(
    (all, { message }) => (all.includes(message) ? all : [all, message].filter(Boolean).join(': ')),
    '',
  )
  // A server's explanation may quote a presigned URL.
  return text.slice(0, MAX_DETAIL_LENGTH).replace(/(https?:\/\/[^\s?]*)\?\S*/g, '$1')
}

function getRemedy(reason: string, download: FailedDownload): string {
  if (reason === 'CredentialsInvalid') return `; correct ${download.place}`
  if (reason === 'PlainHttp')
    return `; for a registry or S3 server, write its address with http:// in ${download.place}`
  if (reason === 'UntrustedCertificate')
    return '; add the CA with the chart value authorities.configMap, or locally with NODE_EXTRA_CA_CERTS'
  if (reason === 'AccessDenied') return `; ${getCredentialsRemedy(download)}`
  if (reason !== 'NotFound') return ''
  // Many servers hide a private file behind status 404.
  return `; check spec.source.storageUri. If the file is private, ${getCredentialsRemedy(download)}`
}

function getCredentialsRemedy({ storageUri, place, variables }: FailedDownload): string {
  const key = storageUri.startsWith('https://') ? getCredentialKey(new URL(storageUri)) : undefined
  if (key !== undefined && variables?.[key] === undefined) return `add a credential for ${key} to ${place}`
  return variables ? `check the credentials in ${place}` : `put credentials in ${place}`
}
