// Empties a campaign's directory, but for the records that limit what the hub can get from the node. The hub decides
// when a pod finishes and how long it idles, so these go only when the operator lists the campaign as deleted.
// It lists only the last 100, so a node that has been away for longer keeps them.
import { join } from 'node:path'

import { listDirectory } from '#util/files/records.ts'
import { removeLargeTree } from '#util/files/remove.ts'

import { LOCK_FILE } from './lock.ts'

export const RELEASES_FILE = 'releases.json'
export const UNMASKED_FILE = 'unmasked.json'

const isLasting = (name: string): boolean => name === RELEASES_FILE || name === UNMASKED_FILE

export async function hasLastingRecords(folder: string): Promise<boolean> {
  return (await listDirectory(folder)).some(isLasting)
}

/** The caller holds the lock. */
export async function emptyDir(folder: string): Promise<void> {
  for (const name of await listDirectory(folder)) {
    if (name !== LOCK_FILE && !isLasting(name)) await removeLargeTree(join(folder, name))
  }
}
