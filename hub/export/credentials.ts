// Reads export destinations and credentials from two mounted Secrets. They are reread for every version, so changes
// apply immediately. Errors quote nothing from the Secrets except host names.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import { ignoreMissing } from '#lib/files/disk-errors.ts'
import { ExportError } from './exported-version.ts'

export interface Registry {
  /** Uses https:// unless the Secret's entry specifies http://. */
  readonly origin: string
  /** Base64 of `user:password`. Undefined for anonymous access. */
  readonly login: string | undefined
  /** Whether the Secret lists the URL's origin. A registry cannot direct the hub to any other server. */
  readonly isAllowed: (url: string) => boolean
}

export interface Bucket {
  readonly endpoint: string
  readonly region: string
  readonly accessKeyId: string
  readonly secretAccessKey: string
  readonly sessionToken: string | undefined
}

export interface Credentials {
  /** Looks up the credentials for a repository on `host`. `host` includes the port. */
  registry(host: string, repository: string): Promise<Registry>
  bucket(): Promise<Bucket>
}

const REGISTRY_SECRET = 'the Secret in hub.publish.registrySecret'
const S3_SECRET = 'the Secret in hub.publish.s3Secret'

const DockerConfig = z.object({
  auths: z.record(
    z.string(),
    z.object({
      auth: z.string().optional(),
      username: z.string().optional(),
      password: z.string().optional(),
    }),
  ),
})

/** `dir` contains the subdirectories `registries` and `s3`; either may be missing. */
export function mountedCredentials(dir: string): Credentials {
  const read = async (...names: string[]): Promise<string | undefined> =>
    readFile(join(dir, ...names), 'utf8').catch(ignoreMissing)
  return {
    registry: async (host, repository) =>
      findRegistry((await read('registries', '.dockerconfigjson')) ?? '{"auths":{}}', host, repository),
    bucket: async () => {
      const value = async (name: string): Promise<string | undefined> =>
        nonEmpty((await read('s3', name))?.trim())
      const [accessKeyId, secretAccessKey] = [
        await value('AWS_ACCESS_KEY_ID'),
        await value('AWS_SECRET_ACCESS_KEY'),
      ]
      if (accessKeyId === undefined || secretAccessKey === undefined) {
        const needed = 'needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY'
        throw new ExportError('CredentialsMissing', `${S3_SECRET} ${needed}`)
      }
      const region = (await value('AWS_REGION')) ?? 'us-east-1'
      const endpoint = (await value('AWS_ENDPOINT_URL')) ?? `https://s3.${region}.amazonaws.com`
      const sessionToken = await value('AWS_SESSION_TOKEN')
      return { endpoint, region, accessKeyId, secretAccessKey, sessionToken }
    },
  }
}

const nonEmpty = (text: string | undefined): string | undefined => (text === '' ? undefined : text)

interface Entry {
  readonly origin: string
  readonly host: string
  /** The entry applies to repositories under this path prefix. */
  readonly path: string
  readonly login: string | undefined
}

function findRegistry(text: string, host: string, repository: string): Registry {
  const entries = parseEntries(text)
  const match = entries
    .filter((entry) => entry.host === host && `${repository}/`.startsWith(entry.path))
    .sort((a, b) => b.path.length - a.path.length)[0]
  if (!match) {
    const remedy = 'add one (without a user for anonymous access)'
    throw new ExportError('CredentialsMissing', `${REGISTRY_SECRET} has no entry for ${host}: ${remedy}`)
  }
  const origins = new Set(entries.map(({ origin }) => origin))
  const isAllowed = (url: string): boolean => origins.has(URL.parse(url)?.origin ?? '')
  return { origin: match.origin, login: match.login, isAllowed }
}

/** Parses a Docker config as the kubelet does: an address may include a protocol and a path. */
function parseEntries(text: string): Entry[] {
  let config: z.infer<typeof DockerConfig>
  try {
    config = DockerConfig.parse(JSON.parse(text))
  } catch {
    const remedy = 'create it with kubectl create secret docker-registry'
    throw new ExportError(
      'CredentialsMissing',
      `${REGISTRY_SECRET} is not of type dockerconfigjson: ${remedy}`,
    )
  }
  return Object.entries(config.auths).flatMap(([address, { auth, username, password }]) => {
    const [, protocol = 'https://', host = '', path = ''] =
      /^(https?:\/\/)?([^/]+)(?:\/(.*?))?\/?$/.exec(address) ?? []
    const origin = URL.parse(protocol + host)?.origin
    const user = username === undefined ? undefined : `${username}:${password ?? ''}`
    const login = auth ?? (user && Buffer.from(user).toString('base64'))
    const prefix = ['', 'v1', 'v2'].includes(path) ? '' : `${path}/`
    return origin === undefined ? [] : [{ origin, host, path: prefix, login: nonEmpty(login) }]
  })
}
