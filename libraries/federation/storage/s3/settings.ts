// Reads the usual AWS variables, from the environment or a Secret's keys, and derives a bucket's address from them.
import { StorageError } from '../storage-error.ts'

export const S3_VARIABLES = [
  'AWS_ACCESS_KEY_ID',
  'AWS_SECRET_ACCESS_KEY',
  'AWS_SESSION_TOKEN',
  'AWS_REGION',
  'AWS_DEFAULT_REGION',
  'AWS_ENDPOINT_URL_S3',
  'AWS_ENDPOINT_URL',
  'AWS_S3_ADDRESSING_STYLE',
] as const
type Read = (name: (typeof S3_VARIABLES)[number]) => string | undefined

export interface S3Settings {
  /** Undefined for AWS itself. */
  readonly endpoint?: string | undefined
  readonly region: string
  /** Undefined for anonymous access. */
  readonly keys?:
    | { readonly accessKeyId: string; readonly secretAccessKey: string; readonly sessionToken?: string }
    | undefined
  /** By default virtual-hosted for AWS, and path style for other endpoints. */
  readonly addressingStyle?: 'path' | 'virtual' | undefined
}

/** A region becomes part of a host name. */
export const AWS_REGION = /^[a-z0-9][a-z0-9-]{0,62}$/
/** AWS's wildcard certificates do not cover names with dots. */
const HOST_LABEL = /^[a-z0-9][a-z0-9-]*$/

/** Empty variables count as unset. Errors quote no value, because a misplaced key could be among them. */
export function parseS3Variables(variables: Readonly<Record<string, string | undefined>>): S3Settings {
  const read: Read = (name) => {
    const value = variables[name]?.trim()
    return value === '' ? undefined : value
  }
  const endpoint = readEndpoint(read)
  const regionName = read('AWS_REGION') === undefined ? 'AWS_DEFAULT_REGION' : 'AWS_REGION'
  const region = read(regionName) ?? 'us-east-1'
  if (endpoint === undefined && !AWS_REGION.test(region))
    throw invalid(`${regionName} must be a region such as eu-central-1`)
  const addressingStyle = read('AWS_S3_ADDRESSING_STYLE')
  if (addressingStyle !== undefined && addressingStyle !== 'path' && addressingStyle !== 'virtual')
    throw invalid('AWS_S3_ADDRESSING_STYLE must be path or virtual')
  return { endpoint, region, keys: readKeys(read), addressingStyle }
}

function readEndpoint(read: Read): string | undefined {
  const name = read('AWS_ENDPOINT_URL_S3') === undefined ? 'AWS_ENDPOINT_URL' : 'AWS_ENDPOINT_URL_S3'
  const value = read(name)
  if (value === undefined) return undefined
  const url = URL.parse(value)
  if (url?.protocol !== 'https:' && url?.protocol !== 'http:')
    throw invalid(
      `${name} must be a URL that starts with https:// or http://, such as https://s3.example:9000`,
    )
  return url.origin + url.pathname.replace(/\/$/, '')
}

function readKeys(read: Read): S3Settings['keys'] {
  const accessKeyId = read('AWS_ACCESS_KEY_ID')
  const secretAccessKey = read('AWS_SECRET_ACCESS_KEY')
  if (accessKeyId === undefined && secretAccessKey === undefined) return undefined
  if (accessKeyId === undefined || secretAccessKey === undefined)
    throw invalid('AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together')
  const sessionToken = read('AWS_SESSION_TOKEN')
  return { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) }
}

const invalid = (message: string): StorageError => new StorageError('InvalidSettings', message)

const getAwsDomain = (region: string): string =>
  region.startsWith('cn-') ? 'amazonaws.com.cn' : 'amazonaws.com'

/** Returns the URL that keys are appended to, without a trailing slash. */
export function getBucketUrl({ endpoint, region, addressingStyle }: S3Settings, bucket: string): string {
  const server = endpoint ?? `https://s3.${region}.${getAwsDomain(region)}`
  const style = addressingStyle ?? (endpoint === undefined && HOST_LABEL.test(bucket) ? 'virtual' : 'path')
  return style === 'virtual' ? server.replace('://', `://${bucket}.`) : `${server}/${bucket}`
}

/** Whether the URL is on the configured server. For AWS, that includes the bucket's hosts in other regions. */
export function isBucketServer(settings: S3Settings, bucket: string, url: string): boolean {
  const { origin, protocol, host } = new URL(url)
  if (origin === new URL(getBucketUrl(settings, bucket)).origin) return true
  if (settings.endpoint !== undefined || protocol !== 'https:') return false
  const server = host.startsWith(`${bucket}.s3`) ? host.slice(bucket.length + 1) : host
  const [, domain] = /^s3(?:[.-][a-z]{2}(?:-[a-z]+)+-\d+)?\.(.*)$/.exec(server) ?? []
  return domain === getAwsDomain(settings.region)
}
