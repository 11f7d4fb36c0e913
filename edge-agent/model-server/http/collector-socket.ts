// Serves predictions to the machine's own collector, but only from versions that the VersionGuard admits. Unlike the
// agent's TCP port, this Unix socket needs no token, and another program cannot take it over and pose as the agent.
import { createServer } from 'node:http'

import { getRequestListener } from '@hono/node-server'

import type { VersionGuard } from '../install/version-guard.ts'
import { listenAt } from '../unix-socket.ts'
import { type OpenInferenceOptions, createInferenceApi } from './api.ts'

export async function listenForCollector(
  guard: VersionGuard,
  options: OpenInferenceOptions,
  signal: AbortSignal,
): Promise<void> {
  const admits: VersionGuard['admits'] = (path, serving) => guard.admits(path, serving)
  const api = createInferenceApi({ ...options, tokens: undefined, admits })
  const listener = getRequestListener(api.fetch)
  // Never close idle connections. The collector reuses them, and a request on one that has just closed would fail.
  const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    if (!api.shortcut(request, response)) listener(request, response).catch(() => response.destroy())
  })
  await listenAt(server, guard.socket, 0o600)
  signal.addEventListener('abort', () => server.close().closeAllConnections(), { once: true })
}
