// Content to upload. Files are streamed from disk.
import { open } from 'node:fs/promises'
import type { Writable } from 'node:stream'
import { sendFile } from '#federation/wire/transfer/send-file.ts'
import { computeDigest } from '#util/digest.ts'

/** Content-addressed bytes that can be written to a stream, repeatedly. */
export interface Content {
  readonly digest: string
  readonly size: number
  readonly write: (outgoing: Writable) => Promise<void>
}

export function bytesContent(bytes: Uint8Array): Content {
  return {
    digest: computeDigest(bytes),
    size: bytes.byteLength,
    write: async (outgoing) => {
      outgoing.write(bytes)
      return Promise.resolve()
    },
  }
}

export function jsonContent(value: unknown): Content {
  return bytesContent(Buffer.from(JSON.stringify(value)))
}

export function fileContent(path: string, { digest, size }: Omit<Content, 'write'>): Content {
  return {
    digest,
    size,
    write: async (outgoing) => {
      await using file = await open(path)
      await sendFile(file, { start: 0, end: size }, outgoing)
    },
  }
}
