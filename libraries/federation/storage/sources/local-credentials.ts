// A user's credentials for sources, from where each service's own tools look for them.
import { homedir } from 'node:os'
import { join } from 'node:path'
import { readFileBounded } from '#util/files/bounded.ts'
import { ignoreMissing } from '#util/files/disk-errors.ts'
import { DOCKER_CONFIG_KEY } from './oci.ts'
import { type CredentialKind, type SourceCredentials, SourceError, type Variables } from './source.ts'

type Environment = Readonly<Record<string, string | undefined>>

const HTTPS_VARIABLE = 'TRIBUTARY_HTTPS_CREDENTIALS'
const MAX_FILE_BYTES = 2 ** 20

export function createLocalCredentials(environment: Environment): SourceCredentials {
  const variables = Object.fromEntries(
    Object.entries(environment).filter((entry): entry is [string, string] => Boolean(entry[1])),
  )
  const home = variables['HOME'] ?? homedir()
  const dockerConfig = join(variables['DOCKER_CONFIG'] ?? join(home, '.docker'), 'config.json')
  const places: Record<CredentialKind, string> = {
    https: `the variable ${HTTPS_VARIABLE}`,
    registry: dockerConfig,
    s3: 'the variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY',
    huggingface: 'the variable HF_TOKEN',
  }
  const readers: Record<CredentialKind, () => Promise<Variables | undefined> | Variables> = {
    https: () => parseHttpsCredentials(variables[HTTPS_VARIABLE] ?? ''),
    registry: async () => readAs(DOCKER_CONFIG_KEY, dockerConfig),
    s3: () => variables,
    huggingface: async () => ({ ...(await readAs('HF_TOKEN', getTokenPath(variables, home))), ...variables }),
  }
  return { read: async (kind) => readers[kind](), describe: (kind) => places[kind] }
}

async function readAs(key: string, path: string): Promise<Variables | undefined> {
  const bytes = await readFileBounded(path, MAX_FILE_BYTES).catch(ignoreMissing)
  return bytes && { [key]: bytes.toString() }
}

/** `hf auth login` stores its token here. */
function getTokenPath(variables: Variables, home: string): string {
  const cache = variables['XDG_CACHE_HOME'] ?? join(home, '.cache')
  return variables['HF_TOKEN_PATH'] ?? join(variables['HF_HOME'] ?? join(cache, 'huggingface'), 'token')
}

function parseHttpsCredentials(text: string): Variables {
  const lines = text.split('\n').filter((line) => line.trim() !== '')
  return Object.fromEntries(
    lines.map((line) => {
      const [, host, credential = ''] = /^\s*([-\w.]+(?::\d+)?)=(.+)$/s.exec(line) ?? []
      if (host === undefined) throw new SourceError('CredentialsInvalid', 'each line must be HOST=CREDENTIAL')
      return [host.toLowerCase().replace(/:443$/, '').replace(':', '_'), credential]
    }),
  )
}
