// Builds the OpenAPI description from the routes and schemas that the server uses.
import * as z from 'zod'
import { TWINS_AUDIENCE, TWINS_PORT, TWINS_SERVICE } from '#federation/wire/twins-api.ts'
import { ERRORS, type Reason } from './errors.ts'
import { type Route, ROUTES } from './routes.ts'
import { EVENTS, PageQuery, PathParameters, SCHEMAS } from './schemas.ts'

const toUri = (name: string): string => `#/components/schemas/${name}`
const toJsonContent = (name: string): object => ({ 'application/json': { schema: { $ref: toUri(name) } } })

const requiredHeader = (name: string, type: string): object => ({
  [name]: { required: true, schema: { type } },
})
const HEADERS: Partial<Record<Reason, object>> = {
  Unauthenticated: requiredHeader('WWW-Authenticate', 'string'),
  TooManyRequests: requiredHeader('Retry-After', 'integer'),
  Unavailable: requiredHeader('Retry-After', 'integer'),
}

const LAST_EVENT_ID = {
  name: 'Last-Event-ID',
  in: 'header',
  description: 'The last `id` received. If the hub cannot resume there, the stream begins with `reset`.',
  schema: { type: 'string' },
}

export function buildOpenApi(): object {
  return {
    openapi: '3.1.1',
    info: {
      title: 'Tributary twins API',
      version: 'v1',
      description:
        "The devices' latest predictions. Later releases may add fields and events; ignore unknown ones.",
    },
    servers: [
      { url: '/', description: 'Where this description was fetched' },
      {
        url: `https://${TWINS_SERVICE}.{namespace}.svc:${TWINS_PORT}`,
        variables: { namespace: { default: 'tributary-system' } },
      },
    ],
    security: [{ token: [] }],
    paths: Object.fromEntries(ROUTES.map((route) => [route.path, { get: describeRoute(route) }])),
    components: {
      securitySchemes: {
        token: {
          type: 'http',
          scheme: 'bearer',
          bearerFormat: 'JWT',
          description: `A service account token for the audience ${TWINS_AUDIENCE}. The account needs the verb get on deviceprofiles/twins.`,
        },
      },
      schemas: describeSchemas(),
    },
  }
}

function describeRoute({ id: operationId, kind, path }: Route): object {
  if (kind === 'openapi') {
    const ok = { description: 'OpenAPI 3.1', content: { 'application/json': { schema: { type: 'object' } } } }
    const responses = { 200: ok, ...describeErrors(['BadRequest', 'TooManyRequests']) }
    return { operationId, summary: 'Get this description', security: [], responses }
  }
  const inPath = describeParameters(PathParameters, 'path').filter(({ name }) => path.includes(`{${name}}`))
  const scope = `the twins of a ${inPath.length > 1 ? 'DeviceProfile' : 'namespace'}`
  const errors = describeErrors(
    (Object.keys(ERRORS) as Reason[]).filter((name) => name !== 'MethodNotAllowed'),
  )
  if (kind === 'page') {
    const responses = { 200: { description: 'One page', content: toJsonContent('Page') }, ...errors }
    const parameters = [...inPath, ...describeParameters(PageQuery, 'query')]
    return { operationId, summary: `List ${scope}`, parameters, responses }
  }
  const responses = { 200: describeStream(), ...errors }
  return { operationId, summary: `Follow ${scope}`, parameters: [...inPath, LAST_EVENT_ID], responses }
}

function describeParameters(schema: z.ZodObject, place: 'path' | 'query'): { name: string }[] {
  return Object.entries(z.toJSONSchema(schema, { io: 'input' }).properties ?? {}).map(([name, property]) => {
    const { description, ...rest } = property as { description?: string }
    return { name, in: place, required: place === 'path', description, schema: rest }
  })
}

function describeErrors(reasons: readonly Reason[]): object {
  const responses = Object.fromEntries(
    reasons.map((reason) => [
      ERRORS[reason].status,
      { description: ERRORS[reason].when, headers: HEADERS[reason], content: toJsonContent('Failure') },
    ]),
  )
  // Node.js sends this response itself, before the request reaches a route.
  return {
    ...responses,
    431: { description: 'The URL and the headers are too long. The response has no body.' },
  }
}

function describeStream(): object {
  const events = Object.entries(EVENTS).map(([name, { data, when }]) => ({
    description: when,
    type: 'object',
    required: ['event', 'data'],
    properties: {
      event: { const: name },
      id: { type: 'string' },
      data: { type: 'string', contentMediaType: 'application/json', contentSchema: { $ref: toUri(data) } },
    },
  }))
  return {
    description: 'Server-sent events: a snapshot, then changes. The schema describes one event.',
    content: { 'text/event-stream': { schema: { oneOf: events } } },
  }
}

function describeSchemas(): object {
  const registry = z.registry<{ id: string }>()
  for (const [id, schema] of Object.entries(SCHEMAS)) registry.add(schema, { id })
  // As input, objects allow unknown fields, so generated clients keep working with later releases.
  const { schemas } = z.toJSONSchema(registry, { uri: toUri, io: 'input' })
  return Object.fromEntries(
    Object.entries(schemas).map(([name, { $id: _id, $schema: _dialect, ...schema }]) => [name, schema]),
  )
}
