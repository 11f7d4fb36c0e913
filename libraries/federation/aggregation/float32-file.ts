// Reads files of little-endian float32 values. A truncated file is an error, never padded with zeros.
import { close, fstat, open, read } from 'node:fs'
import { promisify } from 'node:util'
import { toBytes } from '#util/typed-arrays.ts'
import type { OpenReader } from './reader.ts'

const BYTES_PER_VALUE = Float32Array.BYTES_PER_ELEMENT

// Raw file descriptors, not FileHandles: a merge keeps one file open per update.
const files = {
  close: promisify(close),
  open: promisify(open),
  read: promisify(read),
  stat: promisify(fstat),
}

export function float32File(path: string): OpenReader {
  return async () => {
    const descriptor = await files.open(path, 'r')
    const { size } = await files.stat(descriptor)
    return {
      length: size / BYTES_PER_VALUE,
      read: async (start, into) => readFully(descriptor, toBytes(into), start * BYTES_PER_VALUE),
      close: async () => files.close(descriptor),
      file: { descriptor, offset: 0 },
    }
  }
}

async function readFully(descriptor: number, into: Uint8Array, offset: number): Promise<void> {
  let done = 0
  while (done < into.byteLength) {
    const { bytesRead } = await files.read(descriptor, into, done, into.byteLength - done, offset + done)
    if (bytesRead === 0) throw new Error(`the file ends at byte ${offset + done}`)
    done += bytesRead
  }
}
