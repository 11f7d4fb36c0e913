// Types shared by the exporters. Files are streamed from disk.
import { open } from 'node:fs/promises'
import type { Writable } from 'node:stream'
import type { Reason } from '#crds/reasons.ts'
import type { HasFormat } from '#federation/artifact/model-format.ts'
import type { BlobReference } from '#federation/coordinator/store/blobs.ts'
import { computeDigest } from '#lib/digest.ts'
import { sendFile } from '#federation/wire/transfer/send-file.ts'

/** Content-addressed bytes that can be written to a stream. */
export interface Content extends BlobReference {
  readonly write: (outgoing: Writable) => Promise<void>
}

export interface ExportedVersion extends HasFormat {
  /** Namespace and name of the EdgeModel. */
  readonly namespace: string
  readonly name: string
  readonly version: number
  readonly createdMs: number
  /** The model file. */
  readonly model: Content
  /** The signed manifest. */
  readonly manifest: Content
}

/** Uploads any missing parts and returns the version's address at the destination. Throws ExportError. */
export type Exporter = (storageUri: string, exported: ExportedVersion, signal: AbortSignal) => Promise<string>

/** An export failure, with the reason to show in the `Published` condition. */
export class ExportError extends Error {
  override name = 'ExportError'
  readonly reason: Reason

  constructor(reason: Reason, message: string) {
    super(message)
    this.reason = reason
  }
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

export function fileContent(path: string, { digest, size }: BlobReference): Content {
  return {
    digest,
    size,
    write: async (outgoing) => {
      await using file = await open(path)
      await sendFile(file, { start: 0, end: size }, outgoing)
    },
  }
}
