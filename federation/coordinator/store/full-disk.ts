// Reclaims space when a write finds the disk full, then retries the write once. Owners of expendable files register a
// callback that deletes them. The registry is process-wide, because any write may hit the full disk.
import { isDiskFull } from '../../disk-errors.ts'

type GiveBack = () => Promise<void>

const dispensable = new Set<GiveBack>()

export function giveBackWhenFull(giveBack: GiveBack): void {
  dispensable.add(giveBack)
}

/** @param write must be safe to retry: on failure it leaves nothing behind, or the retry overwrites it */
export async function makingRoom<T>(write: () => Promise<T>): Promise<T> {
  try {
    return await write()
  } catch (error) {
    if (!isDiskFull(error)) throw error
    await giveBackAll()
    return write()
  }
}

/** Runs all reclaimers. For callers that check free space before writing. */
export async function giveBackAll(): Promise<void> {
  for (const giveBack of dispensable) await giveBack()
}
