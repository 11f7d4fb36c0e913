// Unbuffered random access to an encoded update or delta, on disk or in memory.
import { open, type FileHandle } from 'node:fs/promises'

export interface ByteSource {
  readonly size: number
  /** Fills `into` with the bytes at `offset`. Rejects on a short read. */
  read(offset: number, into: Uint8Array): Promise<void>
  close(): Promise<void>
}

/** The size is captured once, when the file is opened. */
export async function openFile(path: string): Promise<ByteSource> {
  const file = await open(path, 'r')
  try {
    const { size } = await file.stat()
    return {
      size,
      read: async (offset, into) => readFully(file, offset, into),
      close: async () => file.close(),
    }
  } catch (error) {
    await file.close()
    throw error
  }
}

export function bytesSource(bytes: Uint8Array): ByteSource {
  return {
    size: bytes.length,
    read: async (offset, into) => {
      if (offset + into.length > bytes.length) throw shortReadError(bytes.length, offset + into.length)
      into.set(bytes.subarray(offset, offset + into.length))
      return Promise.resolve()
    },
    close: async () => Promise.resolve(),
  }
}

async function readFully(file: FileHandle, offset: number, into: Uint8Array): Promise<void> {
  let done = 0
  while (done < into.length) {
    const { bytesRead } = await file.read(into, done, into.length - done, offset + done)
    if (bytesRead === 0) throw shortReadError(offset + done, offset + into.length)
    done += bytesRead
  }
}

function shortReadError(size: number, wanted: number): Error {
  return new Error(`the bytes end at ${size}; ${wanted} are needed`)
}
