// The caches in a campaign's directory. They hold decoded samples and features, which can be computed again.
import { join } from 'node:path'

import { registerReclaimer } from '#util/files/reclaim-space.ts'
import { removeLargeTree } from '#util/files/remove.ts'

export function getCacheDir(campaignDir: string): string {
  return join(campaignDir, 'cache')
}

/** Never rejects: what remains is removed with the campaign's directory. */
export async function removeCaches(campaignDir: string): Promise<void> {
  await removeLargeTree(getCacheDir(campaignDir)).catch(() => undefined)
}

/** Gives up the caches if a write of this thread finds the disk full. */
export function reclaimCachesOnFullDisk(campaignDir: string): void {
  registerReclaimer(() => removeCaches(campaignDir))
}
