// Answers a registry's authentication challenge, with a password or with a token from its token service.
import * as z from 'zod'
import { bytesContent } from '../content.ts'
import { type Fetch, type HttpRequest, readResponse } from '../http/client.ts'
import { followRedirects } from '../http/redirects.ts'
import { StorageError } from '../storage-error.ts'
import type { RegistryEntry } from './docker-config.ts'
import { parseResponse, toRegistryError } from './responses.ts'

const Token = z.object({ token: z.string().optional(), access_token: z.string().optional() })

export interface Login {
  /** The WWW-Authenticate header. */
  readonly challenge: string
  readonly entry: RegistryEntry | undefined
  readonly scope: string
  readonly signal: AbortSignal
}

/** Returns the `authorization` header, or undefined if the registry wants a password and there is none. */
export async function logIn(fetch: Fetch, login: Login): Promise<string | undefined> {
  const { challenge, entry, signal } = login
  const basic = entry?.login && `Basic ${entry.login}`
  const realm = readParameter(/\bbearer\s.*/i.exec(challenge)?.[0] ?? '', 'realm')
  if (realm === undefined) return basic
  const url = URL.parse(realm)
  if (url?.protocol !== 'https:' && url?.protocol !== 'http:')
    throw new StorageError('Failed', "the address of the registry's token service is not an HTTP URL")
  const service = readParameter(challenge, 'service')
  const parameters = { ...(service !== undefined && { service }) }
  const scopes = listScopes(login)
  if (entry?.identityToken !== undefined) {
    const grant = { grant_type: 'refresh_token', refresh_token: entry.identityToken, client_id: 'tributary' }
    // The body holds the credential, so it must not follow a redirect.
    return requestToken(
      fetch,
      url,
      toFormRequest({ ...parameters, scope: scopes.join(' '), ...grant }, signal),
    )
  }
  for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value)
  for (const scope of scopes) url.searchParams.append('scope', scope)
  const headers = basic ? { authorization: basic } : {}
  return requestToken(followRedirects(fetch), url, { method: 'GET', headers, signal })
}

/** The challenge may name another repository, such as the one behind a virtual repository. */
function listScopes({ challenge, scope }: Login): string[] {
  const resource = scope.slice(0, scope.lastIndexOf(':') + 1)
  const demanded = readParameter(challenge, 'scope')?.split(' ') ?? []
  return [scope, ...demanded.filter((each) => each !== '' && !each.startsWith(resource))]
}

function readParameter(challenge: string, name: string): string | undefined {
  const [, quoted, bare] = new RegExp(`\\b${name}=(?:"([^"]*)"|([^\\s,]+))`, 'i').exec(challenge) ?? []
  return quoted ?? bare
}

function toFormRequest(fields: Record<string, string>, signal: AbortSignal): HttpRequest {
  const { size, write } = bytesContent(Buffer.from(new URLSearchParams(fields).toString()))
  const headers = { 'content-type': 'application/x-www-form-urlencoded', 'content-length': String(size) }
  return { method: 'POST', headers, body: write, signal }
}

async function requestToken(fetch: Fetch, url: URL, request: HttpRequest): Promise<string> {
  const response = await readResponse(await fetch(url.href, request))
  if (response.status !== 200) throw toRegistryError('the request for a token', response)
  const { token, access_token: accessToken } = parseResponse(Token, response.body)
  return `Bearer ${[token, accessToken].find(Boolean) ?? ''}`
}
