// The first pass over the files: judges those that are new or changed, and decodes them into the cache on the way.
// An interrupted pass resumes where it was saved. A round whose samples have been split never gains files.
import { setImmediate } from 'node:timers/promises'

import { listIndices } from '../windows/select.ts'
import { type EncodedFiles, selectFiles } from './encoded-files.ts'
import { FileIndex } from './file-index.ts'
import type { FileStore } from './file-store.ts'
import { HashMap, hashText } from './hash.ts'
import { type RecordOptions, Records, forEachFile } from './records.ts'

const SAVE_INTERVAL_MS = 30_000
/** Cached and unreadable files never wait, so the scan must yield to notice an abort. */
const FILES_PER_TURN = 64

export interface ScanOptions extends Omit<RecordOptions, 'cache'> {
  readonly store: FileStore
  /** Identifies the data set. */
  readonly source: string
  readonly cacheBytes: number
  readonly round: number | undefined
  /** Whether files that were added since the last scan of this process may be used in another round. */
  readonly grows: boolean
  readonly signal?: AbortSignal | undefined
  readonly onProgress?: ((done: number, total: number) => void) | undefined
}

export interface Scan {
  /** Its files are a selection of the listed ones. */
  readonly records: Records
  /** The index of each of those in the list. */
  readonly selected: Uint32Array
}

export async function scanFiles(listed: EncodedFiles, options: ScanOptions): Promise<Scan> {
  const { store, codec } = options
  const source = JSON.stringify([options.source, codec.id])
  const previous = await store.loadIndex(source)
  const entries = findEntries(listed, previous)
  const keepsFiles = previous && isSameRead(previous, options) && entries.some((entry) => entry >= 0)
  const selected = listIndices(listed.count, (file) => !keepsFiles || entries[file] !== -1)
  const files = selected.length === listed.count ? listed : selectFiles(listed, selected)
  const index = FileIndex.create(source, files.count)
  const pending = listIndices(files.count, (file) => {
    const entry = entries[selected[file] as number] as number
    const isKnown = previous?.stamps[entry] === files.getStamp(file)
    index.names[file] = hashText(files.getName(file))
    if (isKnown) index.copyEntry(file, previous, entry)
    return !isKnown
  })
  if (keepsFiles) index.header.round = previous.header.round
  const records = new Records(files, index, { ...options, cache: store.cache })
  await judgeAndPurge(records, pending, previous?.count !== files.count - pending.length, options)
  await store.saveIndex(index)
  return { records, selected }
}

function isSameRead({ header }: FileIndex, { round, grows, store }: ScanOptions): boolean {
  return (round !== undefined && round === header.round) || (!grows && store.isPinned)
}

/** Returns each file's entry in the index, or -1. */
function findEntries(files: EncodedFiles, index: FileIndex | undefined): Int32Array {
  const entries = new Int32Array(files.count).fill(-1)
  if (!index) return entries
  const byName = new HashMap(index.count)
  for (let entry = 0; entry < index.count; entry++) byName.set(index.names[entry] as number, entry)
  return entries.map((_, file) => byName.get(hashText(files.getName(file))) ?? -1)
}

/** Purges last, so that renamed files are not decoded again, unless the new records need the space. */
async function judgeAndPurge(
  records: Records,
  pending: Uint32Array,
  mayHaveOrphans: boolean,
  options: ScanOptions,
): Promise<void> {
  const { store, cacheBytes } = options
  const used = store.cache?.usage.bytes ?? 0
  const purges = mayHaveOrphans && used > 0 && !store.sharesCache
  const isTight = used + records.measure(pending.length) > cacheBytes
  if (purges && isTight) records.purge()
  try {
    await judgeFiles(records, pending, options)
  } catch (error) {
    await store.saveIndex(records.index)
    throw error
  }
  if (purges && !isTight) records.purge()
}

async function judgeFiles(records: Records, pending: Uint32Array, options: ScanOptions): Promise<void> {
  const { files, index } = records
  const { store, signal, onProgress } = options
  let done = 0
  let nextSave = performance.now() + SAVE_INTERVAL_MS
  await forEachFile(pending, async (file) => {
    signal?.throwIfAborted()
    const verdict = await records.load(file)
    index.setVerdict(file, verdict)
    // A file may become readable without a change to its stamp.
    if (verdict.reason !== 'unreadableFile' && verdict.reason !== 'deletedFile')
      index.stamps[file] = files.getStamp(file)
    done += 1
    onProgress?.(done, pending.length)
    if (done % FILES_PER_TURN === 0) await setImmediate()
    if (performance.now() < nextSave) return
    nextSave = Infinity
    await store.saveIndex(index)
    nextSave = performance.now() + SAVE_INTERVAL_MS
  })
}
