// Detects that a campaign's directory was deleted on the node. The container runtime creates a missing directory as root
// at the next restart, and only the init container of a new pod can repair that.
import type { Stats } from 'node:fs'
import { stat } from 'node:fs/promises'
import { basename } from 'node:path'

import { isMissing } from '#util/files/disk-errors.ts'
import { sleep } from '#util/sleep.ts'

const POLL_MS = 2_000
const WRITABLE_BY_GROUP_OR_OTHERS = 0o022

export class UnpreparedDirError extends Error {
  override readonly name = 'UnpreparedDirError'
}

/** Resolves with a description once one of the directories is missing. Rejects on abort. */
export async function waitForDeletion(folders: readonly string[], signal: AbortSignal): Promise<string> {
  for (;;) {
    await sleep(POLL_MS, signal)
    for (const folder of folders) {
      if (await stat(folder).then(() => false, isMissing))
        return `"${basename(folder)}" in the campaign's directory was deleted on the node`
    }
  }
}

/** Whether only root can write to the directory, and `user` is someone else. */
export function isUnprepared({ uid, mode }: Pick<Stats, 'uid' | 'mode'>, user: number): boolean {
  return uid === 0 && user !== 0 && (mode & WRITABLE_BY_GROUP_OR_OTHERS) === 0
}

export async function checkPrepared(folder: string): Promise<void> {
  if (!isUnprepared(await stat(folder), process.getuid?.() ?? 0)) return
  throw new UnpreparedDirError(
    "the campaign's directory belongs to root, probably because it was deleted on the node; the pod must be replaced",
  )
}
