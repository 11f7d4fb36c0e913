// hf:// sources. The revision is resolved to a commit first, so a branch that moves cannot change a running download.
import type { IncomingHttpHeaders } from 'node:http'
import type { Fetch, HttpStream } from '../http/client.ts'
import { HttpStatusError } from '../http/download.ts'
import { followRedirects } from '../http/redirects.ts'
import {
  assertHeaderValue,
  type ResolvedSource,
  type SourceContext,
  SourceError,
  type Variables,
} from './source.ts'

const DEFAULT_ENDPOINT = 'https://huggingface.co'
/** Like Hugging Face's own client, this knows that the refs of pull requests and conversions have slashes. */
const URI = /^hf:\/\/([^/:]+\/[^/:]+)(?::(refs\/(?:pr|convert)\/[^/]+|[^/]+))?\/(.+)$/

interface HubFile {
  readonly repository: string
  readonly revision: string
  readonly path: string
}

export async function resolveHuggingFace(uri: string, context: SourceContext): Promise<ResolvedSource> {
  const { fetch, variables, signal } = context
  const file = parseUri(uri)
  const endpoint = getEndpoint(variables)
  const authorization = getAuthorization(variables)
  const head = await followRedirects(stayOnOrigin(fetch))(toUrl(endpoint, file), {
    method: 'HEAD',
    headers: authorization,
    signal,
  })
  head.body.destroy()
  if (head.status >= 400) throw explain(head, file)
  const commit = matchHeader(head.headers, 'x-repo-commit', /^([0-9a-f]{40})$/)
  // The ETag of a file in Git LFS or Xet is its SHA-256. A mirror that serves the file itself has no linked ETag.
  const etag = 'x-linked-etag' in head.headers ? 'x-linked-etag' : 'etag'
  const hash = commit && matchHeader(head.headers, etag, /^"?([0-9a-f]{64})"?$/)
  const url = toUrl(endpoint, { ...file, revision: commit ?? file.revision })
  const get = followRedirects(fetch)
  return {
    request: async (range) => get(url, { method: 'GET', headers: { ...range, ...authorization }, signal }),
    digest: hash && `sha256:${hash}`,
    reference: commit && `hf://${file.repository}:${commit}/${file.path}`,
  }
}

function parseUri(uri: string): HubFile {
  const [, repository = '', revision = 'main', path = ''] = URI.exec(uri) ?? []
  // A URL parser would resolve dots, and the token would go to another path of the server.
  if ([revision, ...path.split('/')].some((part) => /^\.{0,2}$/.test(part))) {
    const expected = 'expected hf://OWNER/REPO[:REVISION]/PATH, without empty, . or .. segments'
    throw new SourceError('StorageUriUnsupported', expected, { isPermanent: true })
  }
  return { repository, revision: revision.replace(/%2f/gi, '/'), path }
}

function toUrl(endpoint: string, { repository, revision, path }: HubFile): string {
  const segments = [revision, ...path.split('/')].map(encodeURIComponent)
  return `${endpoint}/${repository}/resolve/${segments.join('/')}`
}

function getEndpoint(variables: Variables): string {
  const text = variables['HF_ENDPOINT']?.trim() ?? ''
  const url = URL.parse(text === '' ? DEFAULT_ENDPOINT : text)
  if (url?.protocol !== 'https:' && url?.protocol !== 'http:')
    throw new SourceError('CredentialsInvalid', `HF_ENDPOINT must be a URL such as ${DEFAULT_ENDPOINT}`)
  return url.origin + url.pathname.replace(/\/$/, '')
}

function getAuthorization(variables: Variables): { authorization?: string } {
  const token = variables['HF_TOKEN']?.trim() ?? ''
  if (token === '') return {}
  assertHeaderValue(token, 'HF_TOKEN')
  return { authorization: `Bearer ${token}` }
}

/** A renamed repository redirects within the hub. The redirect to the storage server has the headers that matter. */
function stayOnOrigin(fetch: Fetch): Fetch {
  return async (url, request) => {
    const response = await fetch(url, request)
    const { location, ...headers } = response.headers
    const isElsewhere = location !== undefined && URL.parse(location, url)?.origin !== new URL(url).origin
    return isElsewhere || 'x-linked-etag' in headers ? { ...response, headers } : response
  }
}

function matchHeader(headers: IncomingHttpHeaders, name: string, pattern: RegExp): string | undefined {
  return pattern.exec(String(headers[name]))?.[1]
}

function explain(response: HttpStream, { repository, revision, path }: HubFile): Error {
  switch (response.headers['x-error-code']) {
    case 'GatedRepo':
      return new SourceError(
        'AccessDenied',
        `${repository} is gated: accept its conditions on its page, and use a token of that account`,
      )
    case 'RepoNotFound':
      return new SourceError('AccessDenied', `${repository} does not exist, or is private`)
    case 'RevisionNotFound':
      return new SourceError(
        'NotFound',
        `${repository} has no revision ${revision}; write a slash in its name as %2F`,
      )
    case 'EntryNotFound':
      return new SourceError('NotFound', `revision ${revision} of ${repository} has no file ${path}`)
    default:
      return new HttpStatusError(response)
  }
}
