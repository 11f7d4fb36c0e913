// Crash-safe JSON records and directories. Writes go through an fsynced temporary file, so a file is either absent or
// complete. Leftover temporary files are removed at the next startup.
import { existsSync } from 'node:fs'
import { readdir as readEntries } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { z } from 'zod'
import { mkdir, readdir, rename, rm, stat } from './calls.ts'
import { isMissing, ignoreMissing } from './disk-errors.ts'
import { fsyncPath, writeDurably } from './durable.ts'
import { retryOnFullDisk } from './reclaim-space.ts'
import { readFileBounded } from './bounded.ts'
import { isScratch } from './scratch.ts'

// Kubernetes names, UIDs and digests never contain a tilde. Plain ".tmp" could match a node named "edge.tmp".
const TEMPORARY_SUFFIX = '.tmp~'
const MAX_RECORD_BYTES = 16 * 1024 * 1024
const MAX_SMALL_RECORD_BYTES = 256 * 1024
let temporaryFiles = 0

/** Returns a temporary file name that is unique within this process. */
export function temporaryPath(path: string): string {
  temporaryFiles += 1
  return `${path}.${temporaryFiles}${TEMPORARY_SUFFIX}`
}

/** Creates a directory and its parents durably. */
export async function makeDirectory(path: string): Promise<void> {
  const first = await retryOnFullDisk(async () => mkdir(path))
  if (first === undefined) return
  for (let created = path; ; created = dirname(created)) {
    await fsyncPath(dirname(created))
    if (created === first) return
  }
}

export async function writeFileDurably(path: string, bytes: string | Uint8Array): Promise<void> {
  await retryOnFullDisk(async () => writeDurably(path, bytes, temporaryPath(path)))
}

export async function writeRecord(path: string, record: unknown): Promise<void> {
  const text = `${JSON.stringify(record)}\n`
  try {
    await writeFileDurably(path, text)
  } catch (error) {
    // The directory almost always exists, so create it only after a failure.
    if (!isMissing(error)) throw error
    await makeDirectory(dirname(path))
    await writeFileDurably(path, text)
  }
}

/** Reads a record, or returns undefined if the file is missing. A validation error names the file and field. */
export async function readRecord<T>(
  path: string,
  schema: z.ZodType<T>,
  maxBytes = MAX_RECORD_BYTES,
): Promise<T | undefined> {
  // An error object costs more than all the system calls of a read.
  if (isScratch(path) && !existsSync(path)) return undefined
  const bytes = await readFileBounded(path, maxBytes).catch(ignoreMissing)
  if (bytes === undefined) return undefined
  const result = schema.safeParse(parseJson(bytes.toString(), path))
  if (result.success) return result.data
  // Report a record from a newer release as too new rather than damaged, even if other fields are invalid.
  const newer = result.error.issues.find(
    (each) => each.code === 'too_big' && each.path.at(-1) === 'formatVersion',
  )
  if (newer) throw new Error(`${path}: ${newer.message}`)
  const issue = result.error.issues[0]
  throw new Error(`${path} is damaged: ${issue?.path.join('.') ?? ''} ${issue?.message ?? ''}`)
}

/** Reads a small record that is safe to lose. A missing, oversized or corrupt file reads as undefined. */
export async function tryReadRecord<T>(path: string, schema: z.ZodType<T>): Promise<T | undefined> {
  return await readRecord(path, schema, MAX_SMALL_RECORD_BYTES).catch(() => undefined)
}

function parseJson(text: string, path: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    throw new Error(`${path} is damaged: it is not JSON`)
  }
}

/** Lists a directory in sorted order. A missing directory is treated as empty. */
export async function listDirectory(path: string): Promise<string[]> {
  try {
    return (await readdir(path)).sort()
  } catch (error) {
    if (isMissing(error)) return []
    throw error
  }
}

export async function getFileSize(path: string): Promise<number | undefined> {
  try {
    return Number((await stat(path)).size)
  } catch (error) {
    if (isMissing(error)) return undefined
    throw error
  }
}

/** Removes a directory atomically: after a crash it is either complete or gone. */
export async function removeTree(path: string): Promise<void> {
  const trash = temporaryPath(path)
  try {
    await rename(path, trash)
  } catch (error) {
    if (isMissing(error)) return
    throw error
  }
  await fsyncPath(dirname(path))
  await rm(trash, { recursive: true, force: true })
}

/** Recursively removes temporary files and partly deleted directories left by a crash. */
export async function removeTemporaryFiles(root: string): Promise<void> {
  for (const entry of await readEntries(root, { recursive: true, withFileTypes: true })) {
    if (!entry.name.endsWith(TEMPORARY_SUFFIX)) continue
    await rm(join(entry.parentPath, entry.name), { recursive: true, force: true })
  }
}
