// Follows redirects. Credentials never reach another origin, and an HTTPS request never continues over plain HTTP.
import type { Fetch, HttpRequest, HttpStream } from './client.ts'

const MAX_REDIRECTS = 10

/** The only headers that another origin receives. Any other header might be a credential. */
const PUBLIC_HEADERS = new Set([
  'accept',
  'accept-encoding',
  'content-length',
  'content-type',
  'if-match',
  'if-none-match',
  'if-range',
  'range',
])

/** Every hop goes through `fetch`, so a `fetch` that enforces a policy enforces it on each. */
export function followRedirects(fetch: Fetch): Fetch {
  return async (first, original) => {
    let url = new URL(first)
    let request = original
    for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects += 1) {
      const response = await fetch(redirects === 0 ? first : url.href, request)
      if (!isFollowed(response, request)) return response
      response.body.destroy()
      const next = resolveLocation(url, response.headers.location ?? '')
      if (next.origin !== url.origin) request = withoutCredentials(request)
      url = next
    }
    throw new Error(`${new URL(first).origin} redirected more than ${MAX_REDIRECTS} times`)
  }
}

/** Only 307 and 308 ask to repeat a write elsewhere. */
function isFollowed({ status, headers }: HttpStream, { method }: HttpRequest): boolean {
  const statuses = method === 'GET' || method === 'HEAD' ? [301, 302, 303, 307, 308] : [307, 308]
  return headers.location !== undefined && statuses.includes(status)
}

/** Errors name only origins, because a location is often a presigned URL. */
function resolveLocation(from: URL, location: string): URL {
  // Node.js decodes headers as Latin-1, but servers send unescaped names as UTF-8.
  const next = URL.parse(Buffer.from(location, 'latin1').toString(), from.href)
  if (next?.protocol !== 'https:' && next?.protocol !== 'http:')
    throw new Error(`${from.origin} redirected to a location that is not an HTTP URL`)
  if (from.protocol === 'https:' && next.protocol === 'http:')
    throw new Error(
      `${from.origin} redirected to ${next.origin}; redirects from HTTPS to plain HTTP are denied`,
    )
  return next
}

function withoutCredentials(request: HttpRequest): HttpRequest {
  const kept = Object.entries(request.headers ?? {}).filter(([name]) =>
    PUBLIC_HEADERS.has(name.toLowerCase()),
  )
  return { ...request, headers: Object.fromEntries(kept) }
}
