// The server's API for the fetcher: HTTP on a Unix socket in the shared state directory. The fetcher posts the desired
// state; the server verifies and loads models itself, and returns the blobs it is missing. Requests are stateless, so
// either process can restart at any time.
import { rm } from 'node:fs/promises'

import { createAdaptorServer } from '@hono/node-server'
import { Hono } from 'hono'
import { bodyLimit } from 'hono/body-limit'

import { sleep } from '#federation/wire/backoff.ts'
import { DownloadRefused, blobFile, isWhole } from '#federation/wire/download.ts'

import { type InstallerContext, NotFetched } from './installation.ts'
import { HEARD, MAXIMUM_MESSAGE_BYTES, PATHS, type PassOutcome, Wish, socketOf } from './messages.ts'
import { type ServingContext, installAndCompare } from './companions.ts'

const RETRY_MS = 10_000

/**
 * Listens until the returned function is called. If the socket cannot be created (full or read-only disk), retries
 * while the installed models keep serving. Rejects with the signal's reason.
 */
export async function takeWishes(
  context: ServingContext,
  { stateFolder, signal }: { stateFolder: string; signal: AbortSignal },
): Promise<() => void> {
  for (;;) {
    try {
      return await listen(context, socketOf(stateFolder))
    } catch (error) {
      context.log.error({ error: String(error) }, 'cannot create agent.sock; model updates are paused')
      await sleep(RETRY_MS, signal)
    }
  }
}

async function listen(context: ServingContext, socket: string): Promise<() => void> {
  const server = createAdaptorServer({ fetch: handOverApp(context).fetch })
  // A killed process leaves a stale socket file behind.
  await rm(socket, { force: true })
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    server.listen(socket, resolve)
  })
  return () => server.close()
}

function handOverApp(context: ServingContext): Hono {
  const app = new Hono()
  app.get(PATHS.report, (c) => {
    const heard = c.req.query(HEARD)
    if (heard !== undefined) context.silence.heard(Number(heard))
    return c.json({ models: context.catalogue.report() })
  })
  app.post(PATHS.wish, bodyLimit({ maxSize: MAXIMUM_MESSAGE_BYTES }), async (c) => {
    const wish = Wish.parse(await c.req.json())
    // The fetcher cancels a pass by disconnecting. The next pass waits until this one has stopped.
    return c.json(await passOver(context, wish, c.req.raw.signal))
  })
  app.onError((error, c) => c.text(error.message, 500))
  return app
}

/** Installs from the blobs in the download directory and returns the ones that are missing. */
export async function passOver(
  context: ServingContext,
  wish: Wish,
  signal: AbortSignal,
): Promise<PassOutcome> {
  const missing: PassOutcome['missing'] = []
  const download: InstallerContext['download'] = async (blob, mirror) => {
    const failure = wish.failures.find(({ digest }) => digest === blob.digest)
    if (failure) throw new DownloadRefused(failure.reason, failure.message)
    const path = blobFile(context.downloadFolder, blob)
    if (await isWhole(path, blob)) return path
    missing.push({ digest: blob.digest, size: blob.size, mirror })
    throw new NotFetched()
  }
  const complete = await context.passes.run(
    async () => await installAndCompare({ ...context, download }, wish.models, signal),
  )
  return { complete, missing }
}
