// Functions of node:fs/promises for code that simulations run per node. They block in a scratch directory (scratch.ts).
import * as blocking from 'node:fs'
import * as pooled from 'node:fs/promises'

import { isScratch } from './scratch.ts'

/** Creates the parents too. Returns the first directory that it created. */
export async function mkdir(path: string): Promise<string | undefined> {
  const options = { recursive: true } as const
  return isScratch(path) ? blocking.mkdirSync(path, options) : await pooled.mkdir(path, options)
}

/** The subset of FileHandle that the callers of `open` use. */
export interface OpenFile extends AsyncDisposable {
  read(into: Uint8Array, offset: number, length: number, position: number): Promise<{ bytesRead: number }>
  writeFile(bytes: Uint8Array): Promise<void>
}

export async function open(path: string, flags: 'r' | 'w'): Promise<OpenFile> {
  if (!isScratch(path)) return await pooled.open(path, flags)
  const descriptor = blocking.openSync(path, flags)
  return {
    read: (...range) => Promise.resolve({ bytesRead: blocking.readSync(descriptor, ...range) }),
    writeFile(bytes) {
      blocking.writeFileSync(descriptor, bytes)
      return Promise.resolve()
    },
    [Symbol.asyncDispose]() {
      blocking.closeSync(descriptor)
      return Promise.resolve()
    },
  }
}

export async function readdir(path: string): Promise<string[]> {
  return isScratch(path) ? blocking.readdirSync(path) : await pooled.readdir(path)
}

export async function readFile(path: string): Promise<Buffer<ArrayBuffer>> {
  return isScratch(path) ? blocking.readFileSync(path) : await pooled.readFile(path)
}

export async function rename(from: string, to: string): Promise<void> {
  if (isScratch(from)) blocking.renameSync(from, to)
  else await pooled.rename(from, to)
}

export async function rm(path: string, options: blocking.RmOptions): Promise<void> {
  if (isScratch(path)) blocking.rmSync(path, options)
  else await pooled.rm(path, options)
}

export async function stat(path: string): Promise<blocking.BigIntStats> {
  const options = { bigint: true } as const
  return isScratch(path) ? blocking.statSync(path, options) : await pooled.stat(path, options)
}
