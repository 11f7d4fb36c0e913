// Sequential reads from a file range or a stream directly into the caller's buffer.
import type { FileHandle } from 'node:fs/promises'

export interface ByteSource extends AsyncDisposable {
  readonly size: number
  /** Reads into the start of the buffer and returns the byte count, or 0 at the end. */
  read(target: Buffer): Promise<number>
}

/** Disposing the source does not close the file. */
export function fromFile(file: FileHandle, start: number, size: number): ByteSource {
  let done = 0
  return {
    size,
    async read(target) {
      const { bytesRead } = await file.read(target, 0, Math.min(target.length, size - done), start + done)
      done += bytesRead
      return bytesRead
    },
    [Symbol.asyncDispose]: () => Promise.resolve(),
  }
}

export function fromStream(stream: AsyncIterable<Buffer>, size: number): ByteSource {
  const chunks = stream[Symbol.asyncIterator]()
  let rest: Buffer = Buffer.alloc(0)
  return {
    size,
    async read(target) {
      while (rest.length === 0) {
        const next = await chunks.next()
        if (next.done === true) return 0
        rest = next.value
      }
      const copied = rest.copy(target)
      rest = rest.subarray(copied)
      return copied
    },
    async [Symbol.asyncDispose]() {
      await chunks.return?.()
    },
  }
}

/** Returns false if the source ends before the buffer is full. */
export async function readFully(source: ByteSource, target: Buffer): Promise<boolean> {
  for (let filled = 0; filled < target.length;) {
    const count = await source.read(target.subarray(filled))
    if (count === 0) return false
    filled += count
  }
  return true
}
