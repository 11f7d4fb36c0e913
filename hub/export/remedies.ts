// Turns an error of the storage clients into a reason for the Published condition, with the remedy in a cluster.
import type { Reason } from '#crds/problems/problems.ts'
import type { StorageLocation } from '#federation/storage/export-layout.ts'
import { StorageError, type StorageErrorKind } from '#federation/storage/storage-error.ts'
import { REGISTRY_SECRET, S3_SECRET_VALUE } from './credentials.ts'
import { ExportError } from './exported-version.ts'

type Remedies = Partial<Record<StorageErrorKind, string>>

const REASONS: Partial<Record<StorageErrorKind, Reason>> = {
  InvalidSettings: 'CredentialsMissing',
  Unauthenticated: 'PublishDenied',
  Denied: 'PublishDenied',
}

const UNTRUSTED = 'add the CA to the ConfigMap in the chart value authorities.configMap'

const getS3Remedies = (secretValue: string): Remedies => ({
  InvalidSettings: `correct the Secret in ${secretValue}`,
  Unauthenticated: `check the keys in the Secret in ${secretValue}, and renew a session token that has expired`,
  Denied: `the keys in ${secretValue} need s3:GetObject, s3:PutObject and s3:ListBucket on the bucket`,
  PlainHttp: `to do without TLS, start the endpoint in the Secret in ${secretValue} with http://`,
  UntrustedCertificate: UNTRUSTED,
})

const getRegistryRemedies = ({ host, segments }: StorageLocation): Remedies => ({
  InvalidSettings: 'create it with kubectl create secret docker-registry',
  Unauthenticated: `check the user name and password in ${REGISTRY_SECRET}`,
  Denied: `allow the user in hub.publish.registrySecret to push to ${segments.join('/')}`,
  NotFound: `create the repository ${segments.join('/')}, if the registry does not do so on a push`,
  PlainHttp: `to do without TLS, name the server http://${host} in ${REGISTRY_SECRET}`,
  UntrustedCertificate: UNTRUSTED,
})

/** Other errors are returned unchanged. `secretValue` is the chart value that names a bucket's Secret. */
export function withRemedy(
  error: unknown,
  location: StorageLocation,
  secretValue = S3_SECRET_VALUE,
): unknown {
  if (!(error instanceof StorageError)) return error
  const remedies = location.scheme === 's3' ? getS3Remedies(secretValue) : getRegistryRemedies(location)
  const remedy = remedies[error.kind]
  const message = remedy === undefined ? error.message : `${error.message}: ${remedy}`
  return new ExportError(REASONS[error.kind] ?? 'PublishFailed', message, { cause: error })
}
