import { writeFile } from 'node:fs/promises'
import type { OutputFile } from '#federation/coordinator/compiler.ts'
import { temporaryPath } from '#util/files/records.ts'

/** Writes one result of a job to a new file. Pieces are written in order, without joining them in memory. */
export type WriteOutput = (bytes: Uint8Array | readonly Uint8Array[]) => Promise<OutputFile>

/** @param prefix the path prefix of the job's files */
export function createOutputWriter(prefix: string): WriteOutput {
  return async (bytes) => {
    const path = temporaryPath(prefix)
    await writeFile(path, bytes)
    const pieces = bytes instanceof Uint8Array ? [bytes] : bytes
    return { path, byteLength: pieces.reduce((sum, { byteLength }) => sum + byteLength, 0) }
  }
}

export function toJsonBytes(value: object): Buffer {
  return Buffer.from(JSON.stringify(value))
}
