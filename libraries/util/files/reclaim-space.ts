// Reclaims space when a write finds the disk full, then retries the write once. Owners of expendable files register a
// callback that deletes them. The registry is process-wide, because any write may hit the full disk.
import { isDiskFull } from './disk-errors.ts'

type Reclaimer = () => Promise<void>

const reclaimers = new Set<Reclaimer>()

export function registerReclaimer(reclaim: Reclaimer): void {
  reclaimers.add(reclaim)
}

/** @param write must be safe to retry: on failure it leaves nothing behind, or the retry overwrites it */
export async function retryOnFullDisk<T>(write: () => Promise<T>): Promise<T> {
  try {
    return await write()
  } catch (error) {
    if (!isDiskFull(error)) throw error
    await reclaimSpace()
    return write()
  }
}

/** Runs all reclaim callbacks. Use this if you check the free space before writing. */
export async function reclaimSpace(): Promise<void> {
  for (const reclaim of reclaimers) await reclaim()
}
