// Where the process that fetches models hands them to the one that serves them: HTTP on a socket in the folder that both
// have. The serving process judges and loads everything by itself; it is told what the hub wants, and answers which blobs
// it lacks. Nothing is kept between requests, so either process may end at any moment and start again.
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
 * Takes wishes until the returned function is called. A folder that takes no socket, as its disk is full or read-only, is tried
 * again: the models that are installed serve without. Rejects with the signal's reason.
 */
export async function takeWishes(
  context: ServingContext,
  { stateFolder, signal }: { stateFolder: string; signal: AbortSignal },
): Promise<() => void> {
  for (;;) {
    try {
      return await listen(context, socketOf(stateFolder))
    } catch (error) {
      context.log.error({ error: String(error) }, 'no further models can come: the folder takes no socket')
      await sleep(RETRY_MS, signal)
    }
  }
}

async function listen(context: ServingContext, socket: string): Promise<() => void> {
  const server = createAdaptorServer({ fetch: handOverApp(context).fetch })
  // A process that was killed leaves its socket behind, on which nobody answers.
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
    // The one who asked ends a pass by hanging up; the next one waits until it has ended.
    return c.json(await passOver(context, wish, c.req.raw.signal))
  })
  app.onError((error, c) => c.text(error.message, 500))
  return app
}

/** Installs what lies in the download folder, and says what is missing there. */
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
