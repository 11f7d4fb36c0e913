// A namespace's credentials for sources. The names are fixed, so RBAC can limit the hub to these Secrets, and no
// EdgeModel can make it send another one.
import {
  type CredentialKind,
  type SourceCredentials,
  SourceError,
  type Variables,
} from '#federation/storage/sources/source.ts'
import { getErrorMessage } from '#util/errors.ts'

export const SOURCE_SECRETS: Readonly<Record<CredentialKind, string>> = {
  https: 'tributary-source-https',
  registry: 'tributary-source-registry',
  s3: 'tributary-source-s3',
  huggingface: 'tributary-source-huggingface',
}

/** Resolves to the Secret's base64 `data`, or to undefined if the Secret does not exist. */
export type ReadSecret = (namespace: string, name: string) => Promise<Variables | undefined>

export function createSecretCredentials(
  namespace: string,
  readSecret: ReadSecret | undefined,
): SourceCredentials {
  const describe = (kind: CredentialKind): string =>
    `Secret ${namespace}/${SOURCE_SECRETS[kind]}${readSecret ? '' : ', once the chart value hub.sourceSecrets is true'}`
  return {
    describe,
    read: async (kind) => {
      const data = await readSecret?.(namespace, SOURCE_SECRETS[kind]).catch((error: unknown) => {
        throw new SourceError('SecretUnreadable', `${describe(kind)}: ${getErrorMessage(error)}`)
      })
      return data && Object.fromEntries(Object.entries(data).map(([key, value]) => [key, decode(value)]))
    },
  }
}

/** A value from `echo` or --from-file usually ends with a line break. */
function decode(base64: string): string {
  return Buffer.from(base64, 'base64').toString().trim()
}
