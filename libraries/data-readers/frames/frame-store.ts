// Reads the database in which a collector stores a camera's frames. The collector keeps adding frames and deleting the
// oldest. No transaction stays open between calls, because the write-ahead log would then outgrow the size limit.
import { hash } from 'node:crypto'
import { stat } from 'node:fs/promises'
import type { DatabaseSync } from 'node:sqlite'

import type { EncodedFile, ReadFailure } from '../folders/encoded-files.ts'
import { checkReadingsFormat } from '../formats/sqlite/readings-version.ts'
import { queryDatabase } from '../formats/sqlite/sqlite.ts'

export interface StoredFrame {
  /** Unix milliseconds. */
  readonly time: number
  readonly device: string
  /** The class that the frame's MQTT topic named. */
  readonly label: string | null
  /** SHA-256 of the JPEG, in hexadecimal. */
  readonly digest: string
}

export interface StoredFrames {
  /** Ordered by time, then device and digest. */
  readonly frames: readonly StoredFrame[]
  readonly lastRow: number
  /** Number of frames that are older than the listed ones. */
  readonly omitted: number
}

const NO_FRAMES: StoredFrames = { frames: [], lastRow: 0, omitted: 0 }
const LIST =
  'SELECT time, device, label, hex(digest) AS digest FROM readings INDEXED BY frames WHERE +rowid > ? AND +rowid <= ?'

/** Lists the newest `maxFrames` up to `lastRow`, without reading the images. */
export async function listStoredFrames(
  path: string,
  { lastRow = Infinity, maxFrames }: { lastRow?: number | undefined; maxFrames: number },
): Promise<StoredFrames> {
  if (await isMissing(path)) return NO_FRAMES
  return await queryDatabase(path, (database) => {
    checkReadingsFormat(database)
    // The collector creates the index last.
    if (!database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'frames'").get()) return NO_FRAMES
    const last = Math.min(queryNumber(database, 'SELECT max(rowid) FROM readings'), lastRow)
    const beforeFirst = queryNumber(database, 'SELECT min(rowid) - 1 FROM readings')
    const frames = copyFrames(
      database.prepare(LIST).iterate(last - maxFrames, last) as Iterable<unknown> as Iterable<StoredFrame>,
    )
    // The index is ordered by digest, and the sort is stable.
    frames.sort((one, other) => one.time - other.time || compareText(one.device, other.device))
    return { frames, lastRow: last, omitted: Math.max(0, last - maxFrames - beforeFirst) }
  })
}

/** Looks a frame up by digest, because row numbers start again once all frames have expired. Never throws. */
export async function readStoredFrame(path: string, digest: string): Promise<EncodedFile | ReadFailure> {
  try {
    const bytes = await queryDatabase(path, (database) => {
      const found = database.prepare('SELECT jpeg FROM readings WHERE digest = ? LIMIT 1')
      return found.get(Buffer.from(digest, 'hex'))?.['jpeg']
    })
    if (!(bytes instanceof Uint8Array)) return 'deletedFile'
    return hash('sha256', bytes).toUpperCase() === digest ? { bytes } : 'unreadableFile'
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT' ? 'deletedFile' : 'unreadableFile'
  }
}

/** A row from SQLite is a hash table with its own copy of each text, which takes several times the memory. */
function copyFrames(rows: Iterable<StoredFrame>): StoredFrame[] {
  const texts = new Map<string, string>()
  const share = (text: string) => {
    if (!texts.has(text)) texts.set(text, text)
    return texts.get(text) ?? text
  }
  return Array.from(rows, ({ time, device, label, digest }) => ({
    time,
    device: share(device),
    label: label && share(label),
    digest,
  }))
}

async function isMissing(path: string): Promise<boolean> {
  try {
    return (await stat(path)).size === 0
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return true
    throw error
  }
}

function queryNumber(database: DatabaseSync, sql: string): number {
  return Number(Object.values(database.prepare(sql).get() ?? {})[0] ?? 0)
}

function compareText(one: string, other: string): number {
  return Number(one > other) - Number(one < other)
}
