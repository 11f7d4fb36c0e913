// Reads files and streams with a size limit in bytes, and turns system errors into readable messages.
import { readFileSync, statSync } from 'node:fs'
import { open } from 'node:fs/promises'
import type { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'

import { isScratch } from './scratch.ts'

export class FileError extends Error {
  override readonly name = 'FileError'
}

/** Reads a stream into memory, and rejects as soon as it exceeds `maximum` bytes. */
export async function readStreamBounded(stream: Readable, maximum: number): Promise<Buffer> {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of stream) {
    size += (chunk as Buffer).length
    if (size > maximum) throw new Error(`more than ${maximum} bytes`)
    chunks.push(chunk as Buffer)
  }
  return Buffer.concat(chunks)
}

/** Throws a `FileError` if the file exceeds the limit. System errors keep their code. */
export async function readFileBounded(path: string, limit: number): Promise<Buffer> {
  // A scratch directory has only regular files, and they are replaced instead of appended to.
  if (isScratch(path) && statSync(path).size <= limit) return readFileSync(path)
  await using file = await open(path)
  const { size } = await file.stat()
  if (size > limit) throw new FileError(`${path} has ${size} bytes; the limit is ${limit}`)
  // Devices and pipes report no size, so read one byte past the limit to detect oversized input.
  const bytes = await (size > 0 ? file.readFile() : buffer(file.createReadStream({ end: limit })))
  if (bytes.length > limit) throw new FileError(`${path} exceeds the limit of ${limit} bytes`)
  return bytes
}

/** Reads a user-supplied path. Every failure is a `FileError`. */
export async function readBounded(path: string, limit: number): Promise<Uint8Array> {
  return await withFileErrors(path, 'read', () => readFileBounded(path, limit))
}

const REASONS: Record<string, string> = {
  ENOENT: 'no such file or directory',
  EACCES: 'permission denied',
  EISDIR: 'it is a directory, not a file',
  ENOTDIR: 'a path component is not a directory',
  EEXIST: 'it is a file, not a directory',
  ENOSPC: 'the disk is full',
}

export async function withFileErrors<Result>(
  file: string,
  operation: 'read' | 'write',
  work: () => Promise<Result>,
): Promise<Result> {
  try {
    return await work()
  } catch (error) {
    if (error instanceof FileError) throw error
    const code = error instanceof Error && 'code' in error ? String(error.code) : String(error)
    throw new FileError(`cannot ${operation} ${file}: ${REASONS[code] ?? code}`)
  }
}
