// The servers that the hub may copy versions to, and who it is there: two Secrets that the chart mounts. They are read anew for each
// version, so that changed ones count at once. Messages quote nothing of them but hosts.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import { unlessMissing } from '#federation/disk-errors.ts'
import { PublishError } from './copied.ts'

export interface Registry {
  /** With http:// where the Secret says so; else https://. */
  readonly origin: string
  /** `user:password` in base64. Undefined: nobody. */
  readonly login: string | undefined
  /** Whether the Secret names the server of this address: a registry may send the hub to no other. */
  readonly isNamed: (url: string) => boolean
}

export interface Bucket {
  readonly endpoint: string
  readonly region: string
  readonly accessKeyId: string
  readonly secretAccessKey: string
  readonly sessionToken: string | undefined
}

export interface Credentials {
  /** @param host with its port @param repository below it */
  registry(host: string, repository: string): Promise<Registry>
  bucket(): Promise<Bucket>
}

const REGISTRIES = "the Secret that the chart's value hub.publish.registrySecret names"
const BUCKETS = "the Secret that the chart's value hub.publish.s3Secret names"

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

/** @param folder has `registries` and `s3`; either may be absent */
export function mountedCredentials(folder: string): Credentials {
  const read = async (...names: string[]): Promise<string | undefined> =>
    readFile(join(folder, ...names), 'utf8').catch(unlessMissing)
  return {
    registry: async (host, repository) =>
      registryOf((await read('registries', '.dockerconfigjson')) ?? '{"auths":{}}', host, repository),
    bucket: async () => {
      const value = async (name: string): Promise<string | undefined> =>
        given((await read('s3', name))?.trim())
      const [accessKeyId, secretAccessKey] = [
        await value('AWS_ACCESS_KEY_ID'),
        await value('AWS_SECRET_ACCESS_KEY'),
      ]
      if (accessKeyId === undefined || secretAccessKey === undefined) {
        const needed = 'needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY'
        throw new PublishError('CredentialsMissing', `${BUCKETS} ${needed}`)
      }
      const region = (await value('AWS_REGION')) ?? 'us-east-1'
      const endpoint = (await value('AWS_ENDPOINT_URL')) ?? `https://s3.${region}.amazonaws.com`
      const sessionToken = await value('AWS_SESSION_TOKEN')
      return { endpoint, region, accessKeyId, secretAccessKey, sessionToken }
    },
  }
}

const given = (text: string | undefined): string | undefined => (text === '' ? undefined : text)

interface Entry {
  readonly origin: string
  readonly host: string
  /** Repositories that the entry is for: those below this path. */
  readonly path: string
  readonly login: string | undefined
}

function registryOf(text: string, host: string, repository: string): Registry {
  const entries = entriesOf(text)
  const meant = entries
    .filter((entry) => entry.host === host && `${repository}/`.startsWith(entry.path))
    .sort((a, b) => b.path.length - a.path.length)[0]
  if (!meant) {
    const remedy = 'add one, without a user where nobody has to log in'
    throw new PublishError('CredentialsMissing', `${REGISTRIES} has no entry for ${host}: ${remedy}`)
  }
  const origins = new Set(entries.map(({ origin }) => origin))
  const isNamed = (url: string): boolean => origins.has(URL.parse(url)?.origin ?? '')
  return { origin: meant.origin, login: meant.login, isNamed }
}

/** As the kubelet reads them: an address may begin with its protocol, and end with a path. */
function entriesOf(text: string): Entry[] {
  let config: z.infer<typeof DockerConfig>
  try {
    config = DockerConfig.parse(JSON.parse(text))
  } catch {
    const remedy = 'kubectl create secret docker-registry makes one'
    throw new PublishError('CredentialsMissing', `${REGISTRIES} is not of type dockerconfigjson: ${remedy}`)
  }
  return Object.entries(config.auths).flatMap(([address, { auth, username, password }]) => {
    const [, protocol = 'https://', host = '', path = ''] =
      /^(https?:\/\/)?([^/]+)(?:\/(.*?))?\/?$/.exec(address) ?? []
    const origin = URL.parse(protocol + host)?.origin
    const user = username === undefined ? undefined : `${username}:${password ?? ''}`
    const login = auth ?? (user && Buffer.from(user).toString('base64'))
    const below = ['', 'v1', 'v2'].includes(path) ? '' : `${path}/`
    return origin === undefined ? [] : [{ origin, host, path: below, login: given(login) }]
  })
}
