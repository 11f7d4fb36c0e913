// The kubelet creates a campaign's directory as root; this file gives it to the training user. An unexpected owner or
// file type is an error. Unlocked directories of deleted or long-unused campaigns are removed, but see
// empty.ts. Other unlocked directories lose their caches, which a pod leaves behind if it is stopped before its
// campaign finishes.
import type { Stats } from 'node:fs'
import { chmod, chown, lstat, mkdir, readdir } from 'node:fs/promises'
import { join } from 'node:path'

import type { Logger } from 'pino'

import { HISTORIES_DIR } from '#federation/history-dir.ts'
import { removeLargeTree } from '#util/files/remove.ts'

import { getCacheDir } from './cache-dir.ts'
import { emptyDir, hasLastingRecords } from './empty.ts'
import { DirectoryLock, LOCK_FILE } from './lock.ts'

export interface PrepareOptions {
  /** Contains one directory per campaign. */
  readonly campaignsFolder: string
  /** UID of the FederatedRound, used as the directory name. */
  readonly campaign: string
  /** The directory that records what the model was trained on, if the campaign has one. */
  readonly history?: string | undefined
  /** The UID and GID that training runs as. */
  readonly owner: number
  /** UIDs of deleted campaigns, whose directories are removed. */
  readonly deleted: readonly string[]
  readonly keepDays: number
  /** Unix milliseconds. */
  readonly now: number
  readonly log: Logger
}

export class InvalidDirectoryError extends Error {
  override readonly name = 'InvalidDirectoryError'
}

const MODE = 0o700
const SHARED_MODE = 0o770
const DAY_MS = 86_400_000
/** The leading dot keeps this name distinct from any campaign UID. */
const CONTROLLERS = '.controllers'
/** A yearly retraining must still find its record. */
const KEEP_HISTORY_DAYS = 400
const CAMPAIGN = /^[A-Za-z0-9-]{1,64}$/

/** Returns the path of the campaign's directory. */
export async function prepareCampaignDir(options: PrepareOptions): Promise<string> {
  const folder = await ensureOwnedDir(join(options.campaignsFolder, options.campaign), options.owner)
  await removeStaleDirs(options.campaignsFolder, options)
  // Edge controller directories never expire: they may hold updates that have not reached the hub yet.
  for (const zone of await listZoneDirs(options.campaignsFolder))
    await removeStaleDirs(zone, { ...options, keepDays: Infinity })
  if (options.history !== undefined)
    await prepareHistoryDir(join(options.campaignsFolder, HISTORIES_DIR), options.history, options)
  return folder
}

async function prepareHistoryDir(parentDir: string, name: string, options: PrepareOptions): Promise<void> {
  await ensureOwnedDir(join(parentDir, name), options.owner)
  await removeStaleDirs(parentDir, { ...options, campaign: name, keepDays: KEEP_HISTORY_DAYS })
}

/** Creates the directory if needed and makes `owner` its owner. Returns its path. */
export async function ensureOwnedDir(folder: string, owner: number): Promise<string> {
  await mkdir(folder, { recursive: true, mode: MODE })
  const stats = await lstat(folder)
  const problem = findDirProblem(stats, stats.isDirectory() ? await readdir(folder) : [], owner)
  if (problem !== undefined) throw new InvalidDirectoryError(`${folder} ${problem}`)
  if (stats.uid !== owner) {
    await chmod(folder, MODE)
    await chown(folder, owner, owner)
  }
  return folder
}

/** Lets `group` write to the directory. Root stays the owner, because the agent is root without capabilities. */
export async function shareDir(folder: string, group: number): Promise<void> {
  const stats = await lstat(folder)
  if (!stats.isDirectory()) throw new InvalidDirectoryError(`${folder} is not a directory`)
  await chmod(folder, SHARED_MODE)
  await chown(folder, stats.uid, group)
}

/** Lists the edge controllers' zone directories. The list is empty in an edge controller's init container. */
async function listZoneDirs(campaignsFolder: string): Promise<string[]> {
  const controllers = join(campaignsFolder, CONTROLLERS)
  const entries = await readdir(controllers, { withFileTypes: true }).catch(() => [])
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => join(controllers, name))
}

export function findDirProblem(
  stats: Pick<Stats, 'uid' | 'isDirectory'>,
  entries: readonly string[],
  owner: number,
): string | undefined {
  if (!stats.isDirectory()) return 'is not a directory'
  if (stats.uid === owner) return undefined
  if (stats.uid !== 0)
    return `belongs to user ${stats.uid}; expected user ${owner}, or an empty directory owned by root`
  if (entries.length === 0) return undefined
  return `belongs to root and holds ${entries.length} files; expected user ${owner}, or an empty directory`
}

/** A failed removal is only logged, because it does not prevent training. */
async function removeStaleDirs(parentDir: string, options: PrepareOptions): Promise<void> {
  const { campaign, log } = options
  for (const name of await readdir(parentDir)) {
    if (name === campaign || !CAMPAIGN.test(name)) continue
    const folder = join(parentDir, name)
    try {
      const isDeleted = options.deleted.includes(name)
      const isStale = isDeleted || (await isExpired(folder, options))
      if (isStale && (await cleanIfUnused(folder, options, isDeleted ? removeLargeTree : expire)))
        log.info({ folder }, 'removed files of deleted or expired campaign')
      else if (await lstat(getCacheDir(folder)).catch(() => undefined))
        await cleanIfUnused(folder, options, async () => await removeLargeTree(getCacheDir(folder)))
    } catch (error) {
      log.warn({ folder, error: String(error) }, 'failed to remove stale campaign directory')
    }
  }
}

async function isExpired(folder: string, { keepDays, now }: PrepareOptions): Promise<boolean> {
  const stats = await lstat(folder)
  const lockStats = await lstat(join(folder, LOCK_FILE)).catch(() => undefined)
  const lastUsed = Math.max(stats.mtimeMs, lockStats?.mtimeMs ?? 0)
  return now - lastUsed >= keepDays * DAY_MS
}

async function expire(folder: string): Promise<void> {
  await ((await hasLastingRecords(folder)) ? emptyDir(folder) : removeLargeTree(folder))
}

async function cleanIfUnused(
  folder: string,
  { now }: PrepareOptions,
  clean: (folder: string) => Promise<void>,
): Promise<boolean> {
  const stats = await lstat(folder)
  if (!stats.isDirectory()) return false
  const lock = DirectoryLock.tryAcquire(folder, () => now)
  if (!lock) return false
  try {
    await clean(folder)
    return true
  } finally {
    lock.release()
  }
}
