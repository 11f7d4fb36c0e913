// Makes a campaign's folder on the node before its training pod starts: the kubelet makes folders for root only. A folder that is
// not what it should be is refused. Folders of other campaigns that were deleted, or that nobody used for long, are removed, unless somebody
// uses them now.
import type { Stats } from 'node:fs'
import { chmod, chown, lstat, mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'

import type { Logger } from 'pino'

import { FolderLock, LOCK_FILE } from './lock.ts'

export interface PrepareOptions {
  /** Holds a folder for each campaign. */
  readonly campaignsFolder: string
  /** UID of the FederatedRound: the name of its folder. */
  readonly campaign: string
  /** The user, and group, that training runs as. */
  readonly owner: number
  /** Campaigns that are known to be deleted: their folders are removed. */
  readonly deleted: readonly string[]
  /** Folders that were not used for so long are removed. */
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
/** None of a campaign's names. */
const CONTROLLERS = '.controllers'
const CAMPAIGN = /^[A-Za-z0-9-]{1,64}$/

/** Resolves with the folder's path. */
export async function prepareFolder(options: PrepareOptions): Promise<string> {
  const folder = await giveFolder(join(options.campaignsFolder, options.campaign), options.owner)
  await sweep(options.campaignsFolder, options)
  // What an edge controller has not used for long may be updates that it still owes the hub.
  for (const zone of await zonesIn(options.campaignsFolder))
    await sweep(zone, { ...options, keepDays: Infinity })
  return folder
}

/** Makes the folder if it is not there, and gives a new one to the user. Resolves with its path. */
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

/** Where edge controllers have a folder for each campaign; none in what such a controller's own first container sees. */
async function zonesIn(campaignsFolder: string): Promise<string[]> {
  const controllers = join(campaignsFolder, CONTROLLERS)
  const entries = await readdir(controllers, { withFileTypes: true }).catch(() => [])
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => join(controllers, name))
}

/** What keeps a folder from being the campaign's; undefined when nothing does. */
export function problemWith(
  facts: Pick<Stats, 'uid' | 'isDirectory'>,
  entries: readonly string[],
  owner: number,
): string | undefined {
  if (!facts.isDirectory()) return 'is not a folder'
  if (facts.uid === owner) return undefined
  if (facts.uid !== 0) return `belongs to user ${facts.uid}; expected user ${owner}, or a new folder of root`
  if (entries.length === 0) return undefined
  return `belongs to root and holds ${entries.length} files; expected user ${owner}, or an empty folder`
}

/** What goes wrong here is told and stops nothing: the pod can train. */
async function sweep(shelf: string, options: PrepareOptions): Promise<void> {
  const { campaign, log } = options
  for (const name of await readdir(shelf)) {
    if (name === campaign || !CAMPAIGN.test(name)) continue
    const folder = join(shelf, name)
    try {
      const isOver = options.deleted.includes(name) || (await isForgotten(folder, options))
      if (isOver && (await removeIfUnused(folder, options)))
        log.info(
          { folder },
          'removed the folder of a campaign that was deleted, or that nobody used for long',
        )
    } catch (error) {
      log.warn({ folder, error: String(error) }, 'the folder of another campaign could not be removed')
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
