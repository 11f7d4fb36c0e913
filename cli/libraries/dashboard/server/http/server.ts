// The dashboard's HTTP server. It listens only on 127.0.0.1, and every request passes the guards first.
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { getRequestListener } from '@hono/node-server'
import { Hono } from 'hono'
import { getErrorMessage } from '#util/errors.ts'
import { type Failure, TOKEN_PARAMETER } from '../../api.ts'
import { ASSET_DIRECTORY } from '../../asset-directory.ts'
import { RequestError } from '../failure.ts'
import type { Source } from '../source.ts'
import { createAssetRoutes, requireAssets } from './assets.ts'
import { addSecurityHeaders, requireOwnOrigin, requireToken } from './guards.ts'
import { createApiRoutes } from './routes.ts'

const HOST = '127.0.0.1'
const MAX_CONNECTIONS = 256
const REQUEST_TIMEOUT_MS = 10_000

export interface DashboardOptions {
  /** 0 picks a free port. */
  readonly port: number
  readonly assets?: string
}

export interface Dashboard extends AsyncDisposable {
  /** Includes the token. */
  readonly url: string
  /** Until this call, the pages show that they are loading. */
  show(source: Source): void
}

/** Listens before there is a source, so that a command fails on a busy port before it starts any work. */
export async function startDashboard({
  port: wanted,
  assets = ASSET_DIRECTORY,
}: DashboardOptions): Promise<Dashboard> {
  await requireAssets(assets)
  const server = await listen(wanted)
  const { port } = server.address() as AddressInfo
  const token = randomBytes(32).toString('base64url')
  let source: Source | undefined
  const getSource = (): Source => {
    if (!source) throw new RequestError('Loading', 'The command is still starting.')
    return source
  }
  const app = new Hono()
    .use(addSecurityHeaders, requireOwnOrigin(port))
    .use('/api/*', requireToken(token))
    .route('/api', createApiRoutes(getSource))
    .route('/', createAssetRoutes(assets))
    .onError((cause, context) => {
      const { reason, message, status } =
        cause instanceof RequestError ? cause : new RequestError('Unavailable', getErrorMessage(cause))
      return context.json({ reason, message } satisfies Failure, status)
    })
  // A local run shares this process, and its downloads need the standard Request and Response.
  const listener = getRequestListener(app.fetch, { overrideGlobalObjects: false })
  server.on('request', (request, response) => {
    listener(request, response).catch(() => response.destroy())
  })
  return {
    url: `http://${HOST}:${port}/#${TOKEN_PARAMETER}=${token}`,
    show: (shown) => (source = shown),
    [Symbol.asyncDispose]: async () => {
      const closed = once(server.close(), 'close')
      server.closeAllConnections()
      await closed
    },
  }
}

async function listen(port: number): Promise<Server> {
  const server = createServer({ requestTimeout: REQUEST_TIMEOUT_MS, headersTimeout: REQUEST_TIMEOUT_MS })
  server.maxConnections = MAX_CONNECTIONS
  await once(server.listen(port, HOST), 'listening').catch((cause: unknown) => {
    const isInUse = (cause as NodeJS.ErrnoException).code === 'EADDRINUSE'
    const problem = isInUse ? 'it is in use' : getErrorMessage(cause)
    const remedy = 'choose another port, or omit the option to get a free one'
    throw new Error(`the dashboard cannot listen on port ${port}: ${problem}; ${remedy}`, { cause })
  })
  return server
}
