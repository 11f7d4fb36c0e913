// Keeps other web pages and other users of this machine away from the user's credentials. Host defeats DNS rebinding,
// Origin rejects pages on other ports, and the token rejects other processes. No cookie is used, because a browser
// sends it to every port of a host.
import { createHash, timingSafeEqual } from 'node:crypto'
import type { MiddlewareHandler } from 'hono'
import { RequestError } from '../failure.ts'

const CONTENT_SECURITY_POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self' data:",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ')

const HEADERS = {
  'Content-Security-Policy': CONTENT_SECURITY_POLICY,
  'Cache-Control': 'no-store',
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Referrer-Policy': 'no-referrer',
  'X-Content-Type-Options': 'nosniff',
  'X-Frame-Options': 'DENY',
}

export const addSecurityHeaders: MiddlewareHandler = async (context, next) => {
  await next()
  for (const [name, value] of Object.entries(HEADERS)) context.res.headers.set(name, value)
}

export function requireOwnOrigin(port: number): MiddlewareHandler {
  // Like a browser, URL omits port 80.
  const hosts = ['127.0.0.1', 'localhost'].map((name) => new URL(`http://${name}:${port}`).host)
  return async ({ req }, next) => {
    const host = req.header('Host') ?? ''
    if (!hosts.includes(host))
      throw new RequestError(
        'Forbidden',
        `The dashboard responds only as ${hosts.join(' or ')}. A port forward must use port ${port} at both ends.`,
      )
    const origin = req.header('Origin')
    if (origin !== undefined && origin !== `http://${host}`)
      throw new RequestError('Forbidden', 'The dashboard accepts no requests from other origins.')
    await next()
  }
}

export function requireToken(token: string): MiddlewareHandler {
  // Digests have equal lengths, so the comparison takes the same time for any header.
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest()
  const expected = digest(`Bearer ${token}`)
  return async ({ req }, next) => {
    if (!timingSafeEqual(digest(req.header('Authorization') ?? ''), expected))
      throw new RequestError(
        'Unauthorized',
        'Open the address that the command printed. Its token changes with every start.',
      )
    await next()
  }
}
