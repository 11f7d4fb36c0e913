/* Reads user-supplied paths with a size limit, and turns system errors into readable messages. */
import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'

export class FileError extends Error {
  override readonly name = 'FileError'
}

/** @param limit in bytes */
export async function readBounded(file: string, limit: number): Promise<Uint8Array> {
  const { size } = await withFileErrors(file, 'read', () => stat(file))
  if (size > limit) throw new FileError(`${file} has ${size} bytes; the limit is ${limit}`)
  // Devices and pipes report no size, so read one byte past the limit to detect oversized input.
  const bytes = await withFileErrors(file, 'read', () => buffer(createReadStream(file, { end: limit })))
  if (bytes.length > limit) throw new FileError(`${file} exceeds the limit of ${limit} bytes`)
  return bytes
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
    const code = error instanceof Error && 'code' in error ? String(error.code) : String(error)
    throw new FileError(`cannot ${operation} ${file}: ${REASONS[code] ?? code}`)
  }
}
