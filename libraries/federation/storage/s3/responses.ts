// Interprets an S3 server's error responses. Errors quote only the code, because bodies can contain the access key.
import type { HttpResponse } from '../http/client.ts'
import { StorageError, type StorageErrorKind } from '../storage-error.ts'
import { AWS_REGION } from './settings.ts'

const WRONG_KEYS = ['InvalidAccessKeyId', 'SignatureDoesNotMatch', 'ExpiredToken', 'InvalidToken']

const HINTS = new Map([
  ['NoSuchBucket', 'create the bucket, or correct its name'],
  ['RequestTimeTooSkewed', "correct this machine's clock"],
  ['AuthorizationHeaderMalformed', "set AWS_REGION to the bucket's region"],
  ['IllegalLocationConstraintException', "set AWS_REGION to the bucket's region"],
  ['EntityTooLarge', 'the file is too large for a single upload'],
])

export function getErrorCode({ body }: HttpResponse): string {
  return /<Code>([A-Za-z0-9.]{1,64})<\/Code>/.exec(body.toString())?.[1] ?? ''
}

export function getReportedRegion({ headers, body }: HttpResponse): string | undefined {
  const region = headers['x-amz-bucket-region'] ?? /<Region>([^<]{1,64})<\/Region>/.exec(body.toString())?.[1]
  return typeof region === 'string' && AWS_REGION.test(region) ? region : undefined
}

export function toS3Error(
  method: string,
  response: HttpResponse,
  { isAnonymous }: { isAnonymous: boolean },
): StorageError {
  const { status } = response
  const code = getErrorCode(response)
  const message = `the S3 server responded to ${method} with ${status} ${code}`.trimEnd()
  const hint = status === 301 ? describeRegion(response) : HINTS.get(code)
  if (hint !== undefined) return new StorageError('Failed', `${message}: ${hint}`, { status })
  if (status === 403 && isAnonymous)
    return new StorageError('Unauthenticated', `${message} to a request without keys`, { status })
  return new StorageError(toKind(status, code), message, { status })
}

function describeRegion(response: HttpResponse): string {
  const region = getReportedRegion(response) ?? 'another region'
  return `the bucket is in ${region}; set AWS_REGION, and AWS_ENDPOINT_URL only for servers other than AWS`
}

function toKind(status: number, code: string): StorageErrorKind {
  if (status === 401 || WRONG_KEYS.includes(code)) return 'Unauthenticated'
  if (status === 403) return 'Denied'
  return status === 404 ? 'NotFound' : 'Failed'
}
