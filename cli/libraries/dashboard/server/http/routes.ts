// The routes of api.ts. None forwards a path or a body: each is a fixed question to the source.
import { hash } from 'node:crypto'
import { type Context, Hono } from 'hono'
import { bodyLimit } from 'hono/body-limit'
import packageDescription from '../../../../../package.json' with { type: 'json' }
import type { ActionResult, Ref, Session } from '../../api.ts'
import { RequestError } from '../failure.ts'
import { findObject } from '../pages/find.ts'
import {
  buildCampaignPage,
  buildComparison,
  buildDevicesPage,
  buildModelPage,
  buildOverview,
  buildProfilePage,
} from '../pages/pages.ts'
import type { Fleet, Source } from '../source.ts'
import { ActionBody, CompareParameters, DETAIL_PARAMETERS, parse, RefParameters } from './parameters.ts'

const MAX_BODY_BYTES = 1024
const OBJECT = ':namespace/:name'

const KINDS = {
  campaigns: {
    kind: 'FederatedRound',
    plural: 'federatedrounds',
    list: ({ campaigns }: Fleet) => campaigns.flatMap(({ campaign }) => campaign ?? []),
  },
  models: { kind: 'EdgeModel', plural: 'edgemodels', list: ({ models }: Fleet) => models },
  devices: { kind: 'DeviceProfile', plural: 'deviceprofiles', list: ({ profiles }: Fleet) => profiles },
} as const

const DETAILS = [
  ['campaigns', 'nodes'],
  ['models', 'nodes'],
  ['models', 'versions'],
  ['devices', 'nodes'],
] as const

const getRef = ({ req }: Context): Ref => parse(RefParameters, req.param())

export function createApiRoutes(getSource: () => Source): Hono {
  const routes = new Hono()
  const read = (): Fleet => getSource().read()
  const get = (path: string, build: (context: Context) => object | Promise<object>): void => {
    routes.get(path, async (context) => respond(context, await build(context)))
  }
  get('/session', (): Session => ({ ...getSource().describe(), version: packageDescription.version }))
  get('/overview', () => buildOverview(read()))
  get('/devices', () => buildDevicesPage(read()))
  get('/compare', ({ req }) => buildComparison(read(), parse(CompareParameters, req.queries()).c))
  get(`/devices/${OBJECT}`, (context) => buildProfilePage(read(), getRef(context)))
  for (const kind of ['campaigns', 'records'] as const)
    get(`/${kind}/${OBJECT}`, (context) => buildCampaignPage(read(), { kind, ...getRef(context) }))
  get(`/models/${OBJECT}`, async (context) => {
    const fleet = read()
    const ref = getRef(context)
    const model = findObject('EdgeModel', fleet.models, ref)
    return buildModelPage(fleet, model, await getSource().explainReadOnly(ref))
  })
  for (const [path, subresource] of DETAILS) {
    get(`/${path}/${OBJECT}/${subresource}`, (context) => {
      const { kind, plural, list } = KINDS[path]
      const ref = getRef(context)
      const query = parse(DETAIL_PARAMETERS[subresource], context.req.query())
      const { uid = '' } = findObject<ReturnType<typeof list>[number]>(kind, list(read()), ref).metadata
      return getSource().readDetail({ ...ref, plural, uid, subresource, query })
    })
  }
  routes.post(`/models/${OBJECT}/actions`, limitBody, async (context) => {
    const ref = getRef(context)
    const request = parse(ActionBody, await readJson(context))
    // The user's rights may reach further than the namespace that the command was started for.
    findObject('EdgeModel', read().models, ref)
    return context.json({ message: await getSource().act(ref, request) } satisfies ActionResult)
  })
  routes.all('*', () => {
    throw new RequestError('NotFound', 'The dashboard has no such route.')
  })
  return routes
}

const limitBody = bodyLimit({
  maxSize: MAX_BODY_BYTES,
  onError: () => {
    throw new RequestError('Invalid', `A request may have at most ${MAX_BODY_BYTES} bytes.`)
  },
})

async function readJson({ req }: Context): Promise<unknown> {
  const invalid = new RequestError('Invalid', 'The body must be JSON, with Content-Type application/json.')
  if (req.header('Content-Type')?.split(';')[0] !== 'application/json') throw invalid
  return req.json().catch(() => Promise.reject(invalid))
}

function respond(context: Context, document: object): Response {
  const body = JSON.stringify(document)
  const ETag = `"${hash('sha256', body, 'base64url')}"`
  if (context.req.header('If-None-Match') === ETag) return context.body(null, 304, { ETag })
  return context.body(body, 200, { ETag, 'Content-Type': 'application/json' })
}
