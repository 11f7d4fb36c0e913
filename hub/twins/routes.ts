// The routes of the twins API, and the parsing of a request's path and query.
import type { z } from 'zod'
import { TwinsError } from './errors.ts'
import { PathParameters } from './schemas.ts'
import type { TwinScope } from './store/twin.ts'

const NAMESPACE = '/v1/namespaces/{namespace}'
const PROFILE = `${NAMESPACE}/deviceprofiles/{profile}`

export const OPENAPI_PATH = '/openapi.json'

export const ROUTES = [
  { id: 'listTwins', kind: 'page', path: `${NAMESPACE}/twins` },
  { id: 'streamTwins', kind: 'stream', path: `${NAMESPACE}/twins/events` },
  { id: 'listProfileTwins', kind: 'page', path: `${PROFILE}/twins` },
  { id: 'streamProfileTwins', kind: 'stream', path: `${PROFILE}/twins/events` },
  { id: 'getOpenApi', kind: 'openapi', path: OPENAPI_PATH },
] as const
export type Route = (typeof ROUTES)[number]

const PATTERNS = ROUTES.map(({ kind, path }) => ({
  kind,
  pattern: new RegExp(`^${path.replace('.', '\\.').replaceAll(/\{(\w+)\}/g, '(?<$1>[^/]+)')}$`),
}))

export interface Target {
  readonly kind: Route['kind'] | 'unknown'
  readonly parameters: Readonly<Record<string, string>>
  readonly query: URLSearchParams
}

export function findTarget(url: string): Target {
  const [given = ''] = url.split('?', 1)
  const query = new URLSearchParams(url.slice(given.length))
  const path = normalizePath(given)
  for (const { kind, pattern } of PATTERNS) {
    const match = pattern.exec(path)
    if (match) return { kind, parameters: match.groups ?? {}, query }
  }
  return { kind: 'unknown', parameters: {}, query }
}

/** A target may be absolute (RFC 9112), and may encode unreserved characters (RFC 9110, section 4.2.3). */
function normalizePath(path: string): string {
  return path.replace(/^https?:\/\/[^/]*/i, '').replaceAll(/%[0-7][\da-f]/gi, (encoded) => {
    const character = decodeURIComponent(encoded)
    return /[\w.~-]/.test(character) ? character : encoded
  })
}

export function parseScope({ parameters }: Target): TwinScope {
  return parse(PathParameters, parameters)
}

export function parseQuery<Schema extends z.ZodObject>(schema: Schema, { query }: Target): z.output<Schema> {
  const known = Object.keys(schema.shape)
  const values: Record<string, unknown> = {}
  for (const [name, value] of query) {
    if (!known.includes(name)) {
      const expected = known.length > 0 ? `use ${known.join(' or ')}` : 'this route has none'
      throw new TwinsError('BadRequest', `unknown parameter ${quote(name)}; ${expected}`)
    }
    if (name in values) throw new TwinsError('BadRequest', `${name} is given twice; give it once`)
    values[name] = name === 'limit' && /^-?\d+$/.test(value) ? Number(value) : value
  }
  return parse(schema, values)
}

function parse<Schema extends z.ZodType>(schema: Schema, values: Record<string, unknown>): z.output<Schema> {
  const result = schema.safeParse(values)
  if (result.success) return result.data
  const problems = result.error.issues.map(
    ({ path: [name], message }) => `${String(name)} is ${quote(values[String(name)])}: ${message}`,
  )
  throw new TwinsError('BadRequest', problems.join('; '))
}

const quote = (value: unknown): string => JSON.stringify(String(value).slice(0, 80))
