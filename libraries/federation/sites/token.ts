// A site signs its own bearer tokens. They name only the site and a campaign, and the hub derives the rest.
import type { SignDocument, SiteDocument } from './documents.ts'

const PREFIX = 'tributary-site-v1.'

export function createSiteToken(sign: SignDocument, claims: SiteDocument<'token'>): string {
  return PREFIX + Buffer.from(sign('token', claims)).toString('base64url')
}

/** Returns the signed document, or undefined if the header has another kind of token. */
export function findSiteToken(authorization = ''): string | undefined {
  const start = `Bearer ${PREFIX}`
  if (!authorization.startsWith(start)) return undefined
  return Buffer.from(authorization.slice(start.length), 'base64url').toString()
}
