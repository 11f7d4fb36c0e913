// Answers HTTP authentication challenges: Digest (RFC 7616, and RFC 2069 without qop) or else Basic (RFC 7617).
import { hash, randomBytes } from 'node:crypto'

export interface Credentials {
  readonly username: string
  readonly password: string
}

/** Returns the Authorization header for a GET of the request target. Call it once per request. */
export type Authorizer = (target: string) => string

interface Challenge {
  /** Lower case, like the parameter names. */
  readonly scheme: string
  readonly parameters: Map<string, string>
}

/** Digest's algorithm names and the corresponding OpenSSL names, strongest first. */
const ALGORITHMS = [
  ['SHA-512-256', 'sha512-256'],
  ['SHA-256', 'sha256'],
  ['MD5', 'md5'],
] as const
/** A scheme, or a parameter with a quoted or bare value. Cameras leave even a realm with spaces bare. */
const ITEM = /([^\s,="]+)(?:\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s,]*(?: [^\s,="]+(?![^\s,]))*)))?/g
/** The rest of a bare list, as in `qop=auth,auth-int`. */
const QOP = /^auth(-int)?$/i

/**
 * Returns undefined if no challenge is supported.
 * @param header all WWW-Authenticate values, joined by commas
 */
export function createAuthorizer(
  header: string,
  credentials: Credentials,
  createNonce = () => randomBytes(16).toString('hex'),
): Authorizer | undefined {
  const challenges = parseChallenges(header)
  for (const [name, algorithm] of ALGORITHMS) {
    const challenge = challenges.find((each) => isDigest(each, name))
    if (challenge) return createDigestAuthorizer(challenge, credentials, { algorithm, cnonce: createNonce() })
  }
  if (!challenges.some(({ scheme }) => scheme === 'basic')) return undefined
  return () => `Basic ${Buffer.from(`${credentials.username}:${credentials.password}`).toString('base64')}`
}

/** Whether the server says that the credentials were right, and only their nonce had expired. */
export function isStale(header: string): boolean {
  return parseChallenges(header).some(({ parameters }) => parameters.get('stale')?.toLowerCase() === 'true')
}

function parseChallenges(header: string): Challenge[] {
  const challenges: Challenge[] = []
  for (const [, name = '', quoted, bare] of header.matchAll(ITEM)) {
    const value = quoted?.replaceAll(/\\(.)/g, '$1') ?? bare
    if (value !== undefined) challenges.at(-1)?.parameters.set(name.toLowerCase(), value)
    else if (!QOP.test(name)) challenges.push({ scheme: name.toLowerCase(), parameters: new Map() })
  }
  return challenges
}

function isDigest({ scheme, parameters }: Challenge, algorithm: string): boolean {
  const offered = (parameters.get('algorithm') ?? 'MD5').toUpperCase().replace(/-SESS$/, '')
  const hasQop = !parameters.get('qop') || chooseQop(parameters) !== undefined
  return scheme === 'digest' && offered === algorithm && parameters.has('nonce') && hasQop
}

function chooseQop(parameters: Challenge['parameters']): string | undefined {
  const offered = parameters
    .get('qop')
    ?.toLowerCase()
    .split(/[\s,]+/)
  return ['auth', 'auth-int'].find((qop) => offered?.includes(qop))
}

function createDigestAuthorizer(
  { parameters }: Challenge,
  credentials: Credentials,
  { algorithm, cnonce }: { algorithm: string; cnonce: string },
): Authorizer {
  // Node.js exposes header bytes as Latin-1, so the credentials' UTF-8 bytes are represented the same way.
  const digest = (...parts: string[]) => hash(algorithm, Buffer.from(parts.join(':'), 'latin1'))
  const username = toLatin1(credentials.username)
  const password = toLatin1(credentials.password)
  const { realm = '', nonce = '', opaque, userhash, algorithm: named } = Object.fromEntries(parameters)
  const qop = chooseQop(parameters)
  const secret = digest(username, realm, password)
  const key = /-sess$/i.test(named ?? '') ? digest(secret, nonce, cnonce) : secret
  const isHashed = userhash?.toLowerCase() === 'true'
  const user = isHashed ? `username="${digest(username, realm)}"` : formatUsername(credentials.username)
  let count = 0
  return (target) => {
    const nc = (++count).toString(16).padStart(8, '0')
    const request = qop === 'auth-int' ? digest('GET', target, digest('')) : digest('GET', target)
    const response = qop ? digest(key, nonce, nc, cnonce, qop, request) : digest(key, nonce, request)
    const fields = [
      `${user}, realm=${quote(realm)}, nonce=${quote(nonce)}, uri=${quote(target)}, response="${response}"`,
      named && `algorithm=${named}`,
      qop && `qop=${qop}, nc=${nc}, cnonce="${cnonce}"`,
      opaque !== undefined && `opaque=${quote(opaque)}`,
      isHashed && 'userhash=true',
    ]
    return `Digest ${fields.filter(Boolean).join(', ')}`
  }
}

/** A name that a quoted string cannot hold uses the extended notation of RFC 8187. */
function formatUsername(username: string): string {
  if (/^[ -~]*$/.test(username)) return `username=${quote(username)}`
  return `username*=UTF-8''${encodeStrictly(username)}`
}

/** Percent-encodes all but the unreserved characters. */
export function encodeStrictly(text: string): string {
  return encodeURIComponent(text).replaceAll(/[!'()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`)
}

const toLatin1 = (text: string): string => Buffer.from(text).toString('latin1')

const quote = (text: string): string => `"${text.replaceAll(/["\\]/g, '\\$&')}"`
