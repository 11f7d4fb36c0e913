// https:// sources. A credential is stored under the name of its host, and is sent to no other.
import { followRedirects } from '../http/redirects.ts'
import {
  assertHeaderValue,
  type ResolvedSource,
  type SourceContext,
  SourceError,
  type Variables,
} from './source.ts'

export function resolveHttps(uri: string, { fetch, variables, signal }: SourceContext): ResolvedSource {
  const authorization = getAuthorization(new URL(uri), variables)
  const get = followRedirects(fetch)
  return {
    request: async (headers) =>
      get(uri, { method: 'GET', headers: { ...headers, ...authorization }, signal }),
  }
}

/** HOST, or HOST_PORT for a port other than 443, because the keys of a Secret cannot have a colon. */
export function getCredentialKey({ hostname, port }: URL): string {
  return port === '' ? hostname : `${hostname}_${port}`
}

function getAuthorization(url: URL, variables: Variables): { authorization?: string } {
  const key = getCredentialKey(url)
  // Such a host name must not get the credential of another host's port.
  if (/_\d+$/.test(url.hostname) || !Object.hasOwn(variables, key)) return {}
  const value = variables[key]?.trim() ?? ''
  if (/^(Bearer|Basic) /i.test(value)) {
    assertHeaderValue(value, `the credential for ${key}`)
    return { authorization: value }
  }
  if (value.includes(':')) return { authorization: `Basic ${Buffer.from(value).toString('base64')}` }
  throw new SourceError(
    'CredentialsInvalid',
    `the credential for ${key} must be "Bearer TOKEN" or USER:PASSWORD`,
  )
}
