// Prepares a campaign's directory on the node before its pod starts, because the kubelet creates directories owned by
// root. Rejects a path with an unexpected owner or type. Also removes the directories of deleted or long-unused
// campaigns, unless they are locked.
import type { Stats } from 'node:fs'
import { chmod, chown, lstat, mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'

import type { Logger } from 'pino'

import { FolderLock, LOCK_FILE } from './lock.ts'

export interface PrepareOptions {
  /** Contains one directory per campaign. */
  readonly campaignsFolder: string
  /** UID of the FederatedRound, used as the directory name. */
  readonly campaign: string
  /** The UID and GID that training runs as. */
  readonly owner: number
  /** UIDs of deleted campaigns, whose directories are removed. */
  readonly deleted: readonly string[]
  /** Directories unused for this many days are removed. */
  readonly keepDays: number
  /** Unix milliseconds. */
  readonly now: number
  readonly log: Logger
}

export class FolderRefused extends Error {
  override readonly name = 'FolderRefused'
}

const MODE = 0o700
const DAY_MS = 86_400_000
/** The leading dot keeps this name distinct from any campaign UID. */
const CONTROLLERS = '.controllers'
const CAMPAIGN = /^[A-Za-z0-9-]{1,64}$/

/** Returns the path of the campaign's directory. */
export async function prepareFolder(options: PrepareOptions): Promise<string> {
  const folder = await giveFolder(join(options.campaignsFolder, options.campaign), options.owner)
  await sweep(options.campaignsFolder, options)
  // Edge controller directories never expire: they may hold updates that have not reached the hub yet.
  for (const zone of await zonesIn(options.campaignsFolder))
    await sweep(zone, { ...options, keepDays: Infinity })
  return folder
}

/** Creates the directory if needed and transfers a new one to `owner`. Returns its path. */
export async function giveFolder(folder: string, owner: number): Promise<string> {
  await mkdir(folder, { recursive: true, mode: MODE })
  const facts = await lstat(folder)
  const problem = problemWith(facts, facts.isDirectory() ? await readdir(folder) : [], owner)
  if (problem !== undefined) throw new FolderRefused(`${folder} ${problem}`)
  if (facts.uid !== owner) {
    await chmod(folder, MODE)
    await chown(folder, owner, owner)
  }
  return folder
}

/** Lists the edge controllers' per-zone directories. A controller's own init container sees none. */
async function zonesIn(campaignsFolder: string): Promise<string[]> {
  const controllers = join(campaignsFolder, CONTROLLERS)
  const entries = await readdir(controllers, { withFileTypes: true }).catch(() => [])
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => join(controllers, name))
}

/** Returns the reason that the directory cannot be used, or undefined if it can. */
export function problemWith(
  facts: Pick<Stats, 'uid' | 'isDirectory'>,
  entries: readonly string[],
  owner: number,
): string | undefined {
  if (!facts.isDirectory()) return 'is not a directory'
  if (facts.uid === owner) return undefined
  if (facts.uid !== 0)
    return `belongs to user ${facts.uid}; expected user ${owner}, or an empty directory owned by root`
  if (entries.length === 0) return undefined
  return `belongs to root and holds ${entries.length} files; expected user ${owner}, or an empty directory`
}

/** Removes stale campaign directories. A failed removal is only logged, because it does not prevent training. */
async function sweep(shelf: string, options: PrepareOptions): Promise<void> {
  const { campaign, log } = options
  for (const name of await readdir(shelf)) {
    if (name === campaign || !CAMPAIGN.test(name)) continue
    const folder = join(shelf, name)
    try {
      const isOver = options.deleted.includes(name) || (await isForgotten(folder, options))
      if (isOver && (await removeIfUnused(folder, options)))
        log.info({ folder }, 'removed directory of deleted or expired campaign')
    } catch (error) {
      log.warn({ folder, error: String(error) }, 'failed to remove stale campaign directory')
    }
  }
}

async function isForgotten(folder: string, { keepDays, now }: PrepareOptions): Promise<boolean> {
  const facts = await lstat(folder)
  const lockFacts = await lstat(join(folder, LOCK_FILE)).catch(() => undefined)
  const lastUsed = Math.max(facts.mtimeMs, lockFacts?.mtimeMs ?? 0)
  return now - lastUsed >= keepDays * DAY_MS
}

async function removeIfUnused(folder: string, { now }: PrepareOptions): Promise<boolean> {
  const facts = await lstat(folder)
  if (!facts.isDirectory()) return false
  const lock = FolderLock.tryTake(folder, () => now)
  if (!lock) return false
  try {
    await rm(folder, { recursive: true, force: true })
    return true
  } finally {
    lock.release()
  }
}
