// The server's API for the fetcher: HTTP on a Unix socket. The server verifies and loads the desired models itself, and
// tells the fetcher which blobs are missing. Requests are stateless, so either process can restart at any time.
import { createAdaptorServer } from '@hono/node-server'
import { Hono } from 'hono'
import { bodyLimit } from 'hono/body-limit'

import { retry } from '#util/retry.ts'
import { raceAbort, sleep } from '#util/sleep.ts'
import { RELEASE } from '#federation/releases.ts'
import { DownloadError, blobFile, isBlobComplete } from '#federation/wire/blob-files.ts'

import { type InstallerContext, type InstallTarget, BlobPendingError } from './install/install-version.ts'
import {
  HUB_SEEN_PARAM,
  MAXIMUM_MESSAGE_BYTES,
  PATHS,
  type SyncResult,
  DesiredState,
  getSocketPath,
} from './sync-protocol.ts'
import { type ServerContext, installAndCompare } from './install/shadow-models.ts'
import { listenAt } from './unix-socket.ts'

const RETRY_MS = 10_000

/** Retries until aborted if the disk is full or read-only. Returns a function that stops listening. */
export async function startSyncServer(
  context: ServerContext,
  { stateFolder, signal }: { stateFolder: string; signal: AbortSignal },
): Promise<() => void> {
  const start = () => listen(context, getSocketPath(stateFolder))
  return await retry(start, async (error) => {
    context.log.error({ error: String(error) }, 'cannot create agent.sock; model updates are paused')
    await sleep(RETRY_MS, signal)
  })
}

async function listen(context: ServerContext, socket: string): Promise<() => void> {
  const server = createAdaptorServer({ fetch: createSyncApp(context).fetch })
  await listenAt(server, socket)
  return () => server.close()
}

function createSyncApp(context: ServerContext): Hono {
  const app = new Hono()
  app.get(PATHS.report, (c) => {
    const hubSeen = c.req.query(HUB_SEEN_PARAM)
    if (hubSeen !== undefined) context.silence.recordContact(Number(hubSeen))
    return c.json({ release: RELEASE, models: context.catalog.report(), keys: context.catalog.reportKeys() })
  })
  app.post(PATHS.wish, bodyLimit({ maxSize: MAXIMUM_MESSAGE_BYTES }), async (c) => {
    const desired = DesiredState.parse(await c.req.json())
    // The fetcher cancels a sync by disconnecting. The next sync waits until this one has stopped.
    const syncing = syncOnce(context, desired, c.req.raw.signal)
    // After an error, the fetcher connects again and reaches the new agent.
    return c.json(await (context.replaced ? raceAbort(syncing, context.replaced) : syncing))
  })
  app.onError((error, c) => c.text(error.message, 500))
  return app
}

/** Installs models from the blobs in the download directory. Returns which blobs are still missing. */
export async function syncOnce(
  context: ServerContext,
  desired: Pick<DesiredState, 'failures'> & { readonly models: readonly InstallTarget[] },
  signal: AbortSignal,
): Promise<SyncResult> {
  const missing: SyncResult['missing'] = []
  const download: InstallerContext['download'] = async (blob, mirror) => {
    const failure = desired.failures.find(({ digest }) => digest === blob.digest)
    if (failure) throw new DownloadError(failure.reason, failure.message)
    const path = blobFile(context.downloadFolder, blob)
    if (await isBlobComplete(path, blob)) return path
    missing.push({ digest: blob.digest, size: blob.size, mirror })
    throw new BlobPendingError()
  }
  const complete = await context.passes.run(
    async () => await installAndCompare({ ...context, download }, desired.models, signal),
  )
  return { complete, missing }
}
