// Downloads the file that a storageUri names, for every remote scheme.
import { toPublicUri } from '#federation/artifact/origin.ts'
import { isDiskUnusable } from '#util/files/disk-errors.ts'
import type { Fetch } from '../http/client.ts'
import { type DownloadedFile, downloadFile } from '../http/download.ts'
import { explainTlsErrors } from '../storage-error.ts'
import { toSourceError } from './failure.ts'
import { resolveHttps } from './https.ts'
import { resolveHuggingFace } from './hugging-face.ts'
import { resolveOci } from './oci.ts'
import { assertNotPlaceholder } from './placeholder.ts'
import { resolveS3 } from './s3.ts'
import {
  type CredentialKind,
  type ResolvedSource,
  type SourceContext,
  type SourceCredentials,
  SourceError,
  type Variables,
} from './source.ts'

interface Scheme {
  readonly prefix: string
  readonly credentials: CredentialKind
  readonly resolve: (uri: string, context: SourceContext) => Promise<ResolvedSource> | ResolvedSource
}

const SCHEMES: readonly Scheme[] = [
  { prefix: 'https://', credentials: 'https', resolve: resolveHttps },
  { prefix: 'oci://', credentials: 'registry', resolve: resolveOci },
  { prefix: 's3://', credentials: 's3', resolve: resolveS3 },
  { prefix: 'hf://', credentials: 'huggingface', resolve: resolveHuggingFace },
]

export interface SourceDownload {
  readonly storageUri: string
  /** spec.source.digest. */
  readonly digest?: string | undefined
  /** Where the file goes. It must always stand for the same storageUri and credentials' owner; see downloadFile. */
  readonly path: string
  readonly maximumBytes: number
  readonly fetch: Fetch
  readonly credentials: SourceCredentials
  readonly now: () => number
  readonly signal: AbortSignal
}

export type DownloadedSource = DownloadedFile & Pick<ResolvedSource, 'reference'>

export function isRemoteSource(storageUri: string): boolean {
  return SCHEMES.some(({ prefix }) => storageUri.startsWith(prefix))
}

/** Throws SourceError, unless the disk fails or the signal aborts. */
export async function downloadSource(download: SourceDownload): Promise<DownloadedSource> {
  const { storageUri, path, maximumBytes, credentials, now, signal } = download
  const fetch = explainTlsErrors(download.fetch)
  const scheme = getScheme(download)
  let variables: Variables | undefined
  let declared: string | undefined
  try {
    variables = await credentials.read(scheme.credentials)
    const { request, reference, digest } = await scheme.resolve(storageUri, {
      fetch,
      variables: variables ?? {},
      now,
      signal,
    })
    declared = digest
    assertExpected(declared, download.digest)
    const options = {
      maximumBytes,
      digest: declared ?? download.digest,
      signal,
      inspect: assertNotPlaceholder,
    }
    return { ...(await downloadFile(request, path, options)), reference }
  } catch (error) {
    if (signal.aborted || isDiskError(error)) throw error
    const place = credentials.describe(scheme.credentials)
    throw toSourceError(error, { storageUri, place, variables, isDigestDeclared: declared !== undefined })
  }
}

/** A firewall's denial of a connection has the same codes as a disk's. */
function isDiskError(error: unknown): boolean {
  const { syscall = 'connect' } = error as NodeJS.ErrnoException
  return isDiskUnusable(error) && syscall !== 'connect'
}

function getScheme({ storageUri, digest }: SourceDownload): Scheme {
  const scheme = SCHEMES.find(({ prefix }) => storageUri.startsWith(prefix))
  if (!scheme) {
    const expected = `expected configmap://NAME/KEY, ${SCHEMES.map(({ prefix }) => prefix).join(', ')}`
    const message = `storageUri "${toPublicUri(storageUri)}" is not supported; ${expected}`
    throw new SourceError('StorageUriUnsupported', message, { isPermanent: true })
  }
  if (scheme.credentials === 'https' && digest === undefined) {
    const message = 'an https storageUri needs a digest: sha256:<64 hex> of the file'
    throw new SourceError('DigestMissing', message, { isPermanent: true })
  }
  return scheme
}

/** Spares the download of a file that is known to be the wrong one. */
function assertExpected(declared: string | undefined, expected: string | undefined): void {
  if (declared === undefined || expected === undefined || declared === expected) return
  const message = `the file has digest ${declared}; expected ${expected}, which spec.source.digest names`
  throw new SourceError('DigestMismatch', message, { isPermanent: true })
}
