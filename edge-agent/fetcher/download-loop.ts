// Downloads missing blobs concurrently and installs each model as soon as its own blobs are complete, so that a slow
// transfer does not block other models.
import { getErrorMessage } from '#util/errors.ts'
import { sleep } from '#util/sleep.ts'
import { DownloadError } from '#federation/wire/blob-files.ts'

import type { InstallerContext } from '../model-server/install/install-version.ts'
import type { SyncResult, DesiredState } from '../model-server/sync-protocol.ts'

/** More transfers would only compete for bandwidth. */
const MAX_TRANSFERS = 3
const POLL_INTERVAL_MS = 30_000

type Missing = SyncResult['missing'][number]
type Failures = DesiredState['failures']

/** Calls `sync` after each download. Returns whether all versions are active or staged. Rejects on abort. */
export async function installWhileFetching(
  sync: (failures: Failures) => Promise<SyncResult>,
  download: InstallerContext['download'],
  signal: AbortSignal,
): Promise<boolean> {
  const failures: Failures = []
  const fetched = new Set<string>()
  /** How many models needed each blob when its download began, by digest. */
  const demand = new Map<string, number>()
  const transfers = new Map<string, Promise<void>>()
  const cancel = new AbortController()
  const fetch = async ({ mirror, ...blob }: Missing): Promise<void> => {
    const failure = await catchFailure(download(blob, mirror, AbortSignal.any([signal, cancel.signal])))
    if (failure) failures.push({ digest: blob.digest, ...failure })
    fetched.add(blob.digest)
    transfers.delete(blob.digest)
  }
  // Handles a blob that is missing although it was downloaded. If fewer models need it now, one of them was installed
  // and moved the file away, so download it again. Otherwise, report a failure.
  const retryOrFail = (digest: string, models: number): void => {
    if (models < (demand.get(digest) ?? 0)) fetched.delete(digest)
    else failures.push({ digest, ...blobNotFoundFailure() })
  }
  try {
    for (;;) {
      const before = new Set(fetched)
      const { complete, missing } = await sync(failures)
      if (missing.length === 0) return complete
      const blobs = countByDigest(missing)
      const stillMissing = blobs.filter(({ blob }) => before.has(blob.digest))
      for (const { blob, models } of stillMissing) retryOrFail(blob.digest, models)
      const pending = blobs.filter(({ blob: { digest } }) => !fetched.has(digest) && !transfers.has(digest))
      for (const { blob, models } of pending.slice(0, MAX_TRANSFERS - transfers.size)) {
        demand.set(blob.digest, models)
        transfers.set(blob.digest, fetch(blob))
      }
      if (transfers.size > 0) await waitForAnyTransfer([...transfers.values()], signal)
    }
  } finally {
    // Wait for the transfers to stop: the next install may need the same blob, and downloads must not overlap.
    cancel.abort()
    await Promise.all(transfers.values())
  }
}

function countByDigest(missing: readonly Missing[]): { blob: Missing; models: number }[] {
  const groups = [...Map.groupBy(missing, ({ digest }) => digest).values()]
  return groups.flatMap((same) => same.slice(0, 1).map((blob) => ({ blob, models: same.length })))
}

/** Waits at most one poll interval, because a staged version's activation window may have opened. */
async function waitForAnyTransfer(transfers: readonly Promise<void>[], signal: AbortSignal): Promise<void> {
  const cancelSleep = new AbortController()
  const pause = sleep(POLL_INTERVAL_MS, AbortSignal.any([signal, cancelSleep.signal])).catch(() => undefined)
  await Promise.race([...transfers, pause])
  cancelSleep.abort()
  signal.throwIfAborted()
}

async function catchFailure(
  transfer: Promise<string>,
): Promise<Omit<Failures[number], 'digest'> | undefined> {
  try {
    await transfer
    return undefined
  } catch (error) {
    const reason = error instanceof DownloadError ? error.reason : 'DownloadFailed'
    return { reason, message: getErrorMessage(error) }
  }
}

/** The failure reported if a blob is still missing after its download. A retry would loop forever. */
function blobNotFoundFailure(): Omit<Failures[number], 'digest'> {
  const message =
    'the blob was downloaded but the server cannot find it; check that both use the same state directory'
  return { reason: 'DownloadFailed', message }
}
