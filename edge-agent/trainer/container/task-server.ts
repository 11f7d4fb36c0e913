// The routes of docs/reference/protocol.md#trainer-protocol, on a Unix socket in the shared directory.
import type { Server } from 'node:http'

import { createAdaptorServer } from '@hono/node-server'
import { type Context, Hono } from 'hono'
import { bodyLimit } from 'hono/body-limit'

import type { SharedFolder } from './shared-folder.ts'
import type { Reply, TaskBroker } from './task-broker.ts'

const SOCKET = 'socket'
/** Linux has room for 108 bytes, including the terminator. Node.js would silently shorten a longer path. */
const MAX_SOCKET_PATH_BYTES = 107
const POLL_MS = 30_000
const MAX_BODY_BYTES = 8 * 1024 * 1024
const MAX_CONNECTIONS = 16

/** Returns a function that stops the server. */
export async function serveTasks(broker: TaskBroker, folder: SharedFolder): Promise<() => void> {
  const path = folder.locate(SOCKET)
  if (Buffer.byteLength(path) > MAX_SOCKET_PATH_BYTES)
    throw new Error(
      `the socket path ${path} is longer than ${MAX_SOCKET_PATH_BYTES} bytes: use a shorter one`,
    )
  const server = createAdaptorServer({ fetch: createApp(broker).fetch }) as Server
  server.maxConnections = MAX_CONNECTIONS
  // A killed process leaves a stale socket file behind.
  await folder.remove(SOCKET)
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    server.listen(path, resolve)
  })
  return () => {
    server.close()
    server.closeAllConnections()
  }
}

function createApp(broker: TaskBroker): Hono {
  const app = new Hono()
  app.get('/v1/task', async (c) => {
    // Hono routes HEAD here too, which would take a task without delivering it.
    if (c.req.method !== 'GET') return c.body(null, 405)
    const task = await broker.take(POLL_MS, c.req.raw.signal)
    return task ? c.json(task) : c.body(null, 204)
  })
  // An oversized result counts as invalid JSON, so that the round does not wait for another one.
  const onError = async (c: Context) => respond(c, await broker.submit(c.req.param('id') ?? '', ''))
  app.post('/v1/tasks/:id/result', bodyLimit({ maxSize: MAX_BODY_BYTES, onError }), async (c) =>
    respond(c, await broker.submit(c.req.param('id'), await c.req.text())),
  )
  app.post('/v1/tasks/:id/progress', bodyLimit({ maxSize: MAX_BODY_BYTES }), async (c) =>
    respond(c, broker.report(c.req.param('id'), await c.req.text())),
  )
  app.notFound((c) =>
    c.json({ message: 'unknown route; this release speaks version 1 of the protocol' }, 404),
  )
  // The default handler would log the error, which may quote the request.
  app.onError((_error, c) => c.json({ message: 'the request could not be read' }, 400))
  return app
}

function respond(c: Context, reply: Reply): Response {
  return 'body' in reply ? c.json(reply.body, reply.status) : c.body(null, reply.status)
}
