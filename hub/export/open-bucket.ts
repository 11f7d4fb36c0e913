// Opens a bucket with the keys of a Secret. Only the server that the Secret names is contacted, even on a redirect.
import type { Logger } from 'pino'
import type { Send } from '#federation/storage/http/client.ts'
import { S3Bucket } from '#federation/storage/s3/bucket.ts'
import { isBucketServer, type S3Settings } from '#federation/storage/s3/settings.ts'
import { ExportError } from './exported-version.ts'
import { restrict } from './restrict.ts'

export interface BucketAccess {
  readonly settings: S3Settings
  /** The chart value that names the Secret. */
  readonly secretValue: string
  readonly send: Send
  readonly now: () => number
  readonly logger: Pick<Logger, 'warn'>
}

export function openBucket(name: string, access: BucketAccess): S3Bucket {
  const { settings, send, now, logger } = access
  const secret = `the Secret in ${access.secretValue}`
  if (!settings.keys)
    throw new ExportError(
      'CredentialsMissing',
      `${secret} must exist, and needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY`,
    )
  const remedy = `make it the AWS_ENDPOINT_URL in ${secret}`
  const fetch = restrict(send, (url) => isBucketServer(settings, name, url), remedy)
  const onUnconditional = (): void =>
    logger.warn({ bucket: name }, 'the S3 server lacks conditional writes; only one hub may export to a path')
  return new S3Bucket({ name, settings, fetch, now, onUnconditional })
}
