// Fetches what an installation lacks, several blobs at a time, and goes on with each model as soon as its own blobs are there: a slow
// transfer holds up no other model.
import { sleep } from '#federation/wire/backoff.ts'
import { DownloadRefused } from '#federation/wire/download.ts'

import type { InstallerContext } from './installation.ts'
import type { PassOutcome, Wish } from './messages.ts'

/** More would take the link from each other. */
const MAXIMUM_TRANSFERS = 3
const LOOK_INTERVAL_MS = 30_000

type Missing = PassOutcome['missing'][number]
type Failures = Wish['failures']

/**
 * Resolves with whether everything wanted is installed, or was tried and waits. Rejects with the signal's reason.
 * @param pass installs what is there, and says what is missing
 */
export async function installWhileFetching(
  pass: (failures: Failures) => Promise<PassOutcome>,
  download: InstallerContext['download'],
  signal: AbortSignal,
): Promise<boolean> {
  const failures: Failures = []
  const fetched = new Set<string>()
  const transfers = new Map<string, Promise<void>>()
  const ending = new AbortController()
  const fetch = async ({ mirror, ...blob }: Missing): Promise<void> => {
    const failure = await failureOf(download(blob, mirror, AbortSignal.any([signal, ending.signal])))
    if (failure) failures.push({ digest: blob.digest, ...failure })
    fetched.add(blob.digest)
    transfers.delete(blob.digest)
  }
  try {
    for (;;) {
      const before = new Set(fetched)
      const { complete, missing } = await pass(failures)
      if (missing.length === 0) return complete
      const again = missing.filter(({ digest }) => before.has(digest))
      failures.push(...again.map(({ digest }) => ({ digest, ...lost() })))
      const further = missing.filter(({ digest }) => !fetched.has(digest) && !transfers.has(digest))
      for (const blob of further.slice(0, MAXIMUM_TRANSFERS - transfers.size))
        transfers.set(blob.digest, fetch(blob))
      if (transfers.size > 0) await anyOrAWhile([...transfers.values()], signal)
    }
  } finally {
    // A blob has one transfer at a time: the next installation may want it, too.
    ending.abort()
    await Promise.all(transfers.values())
  }
}

/** Meanwhile a window may open for a version that waits. */
async function anyOrAWhile(transfers: readonly Promise<void>[], signal: AbortSignal): Promise<void> {
  const enough = new AbortController()
  const pause = sleep(LOOK_INTERVAL_MS, AbortSignal.any([signal, enough.signal])).catch(() => undefined)
  await Promise.race([...transfers, pause])
  enough.abort()
  signal.throwIfAborted()
}

async function failureOf(transfer: Promise<string>): Promise<Omit<Failures[number], 'digest'> | undefined> {
  try {
    await transfer
    return undefined
  } catch (error) {
    const reason = error instanceof DownloadRefused ? error.reason : 'DownloadFailed'
    return { reason, message: error instanceof Error ? error.message : String(error) }
  }
}

/** Fetched, and still missing: asking again would not end. */
function lost(): Omit<Failures[number], 'digest'> {
  const message =
    'it was fetched, and the process that serves does not find it: do both have the same folder?'
  return { reason: 'DownloadFailed', message }
}
