// Parses a Docker config as the kubelet does: an entry's address may include a protocol and a path. Credential helpers
// are never run.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import * as z from 'zod'
import { ignoreMissing } from '#util/files/disk-errors.ts'
import { StorageError } from '../storage-error.ts'

export const DOCKER_HUB = 'registry-1.docker.io'
const DOCKER_HUB_ALIASES = ['docker.io', 'index.docker.io', 'registry.hub.docker.com']
const DOCKER_HUB_TOKENS = 'https://auth.docker.io'

export interface RegistryEntry {
  /** Uses https:// unless the entry specifies http://. */
  readonly origin: string
  readonly host: string
  /** The entry applies to repositories under this path prefix. */
  readonly path: string
  /** Base64 of `user:password`. Undefined for anonymous access. */
  readonly login: string | undefined
  /** An OAuth 2 refresh token, which some registries issue in place of a password. */
  readonly identityToken: string | undefined
}

export interface DockerConfig {
  readonly entries: readonly RegistryEntry[]
  /** Whether some credentials are in a helper program, and so out of reach. */
  readonly usesHelper?: boolean
}

const Auth = z.object({
  auth: z.string().optional(),
  username: z.string().optional(),
  password: z.string().optional(),
  identitytoken: z.string().optional(),
})
const ConfigFile = z.object({
  auths: z.record(z.string(), Auth).default({}),
  credsStore: z.string().optional(),
  credHelpers: z.record(z.string(), z.string()).default({}),
})

/** `source` names the text in errors. */
export function parseDockerConfig(text: string | undefined, source: string): DockerConfig {
  let config: z.infer<typeof ConfigFile>
  try {
    config = ConfigFile.parse(JSON.parse(text ?? '{}'))
  } catch (error) {
    // The parser's message would quote the passwords.
    const problem = error instanceof SyntaxError ? 'is not valid JSON' : 'is not of type dockerconfigjson'
    throw new StorageError('InvalidSettings', `${source} ${problem}`)
  }
  return {
    entries: Object.entries(config.auths).flatMap(([address, auth]) => parseEntry(address, auth)),
    usesHelper: Boolean(config.credsStore) || Object.keys(config.credHelpers).length > 0,
  }
}

/** Reads config.json in $DOCKER_CONFIG or ~/.docker. Without the file, all access is anonymous. */
export async function readDockerConfig(
  environment: Readonly<Record<string, string | undefined>>,
): Promise<DockerConfig> {
  const home = nonEmpty(environment['HOME'])
  const dir = nonEmpty(environment['DOCKER_CONFIG']) ?? (home && join(home, '.docker'))
  if (dir === undefined) return { entries: [] }
  const file = join(dir, 'config.json')
  return parseDockerConfig(await readFile(file, 'utf8').catch(ignoreMissing), file)
}

function parseEntry(address: string, auth: z.infer<typeof Auth>): RegistryEntry[] {
  const [, protocol = 'https://', given = '', path = ''] =
    /^(https?:\/\/)?([^/]+)(?:\/(.*?))?\/?$/.exec(address) ?? []
  const host = normalizeHost(given)
  const origin = URL.parse(protocol + host)?.origin
  if (origin === undefined) return []
  const prefix = ['', 'v1', 'v2'].includes(path) ? '' : `${path}/`
  return [{ origin, host, path: prefix, login: toLogin(auth), identityToken: nonEmpty(auth.identitytoken) }]
}

function toLogin({ auth, username, password = '' }: z.infer<typeof Auth>): string | undefined {
  if (auth) return auth
  return username === undefined ? undefined : Buffer.from(`${username}:${password}`).toString('base64')
}

const nonEmpty = (text: string | undefined): string | undefined => (text === '' ? undefined : text)

/** Docker Hub has several names, but only one of them serves the API. */
export function normalizeHost(host: string): string {
  const name = host.toLowerCase()
  return DOCKER_HUB_ALIASES.includes(name) ? DOCKER_HUB : name
}

/** Returns the entry with the longest matching path. `host` includes the port. */
export function findEntry(
  { entries }: DockerConfig,
  host: string,
  repository: string,
): RegistryEntry | undefined {
  return entries
    .filter((entry) => entry.host === normalizeHost(host) && `${repository}/`.startsWith(entry.path))
    .sort((a, b) => b.path.length - a.path.length)[0]
}

/** An entry for Docker Hub includes its token service. */
export function isListed({ entries }: DockerConfig, url: string): boolean {
  const { origin } = new URL(url)
  return entries.some(
    (entry) => entry.origin === origin || (entry.host === DOCKER_HUB && origin === DOCKER_HUB_TOKENS),
  )
}
