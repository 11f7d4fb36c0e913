// What is copied of a version to other servers, and what may hinder it. Files are sent from the disk, in pieces.
import { open } from 'node:fs/promises'
import type { Writable } from 'node:stream'
import type { Reason } from '#crds/reasons.ts'
import type { BlobReference } from '#federation/coordinator/store/blobs.ts'
import { digestOf } from '#federation/wire/digest.ts'
import { sendFile } from '#federation/wire/send-file.ts'

/** Bytes by the digest that both sides know them by. */
export interface Content extends BlobReference {
  readonly write: (outgoing: Writable) => Promise<void>
}

export interface CopiedVersion {
  /** Of the EdgeModel. */
  readonly namespace: string
  readonly name: string
  readonly version: number
  readonly createdMs: number
  /** The .onnx file. */
  readonly model: Content
  /** The signed manifest. */
  readonly manifest: Content
}

/** Copies what is not there yet. Resolves to the version's address there; throws PublishError. */
export type Publisher = (storageUri: string, copied: CopiedVersion, signal: AbortSignal) => Promise<string>

/** Why a version could not be copied, as the condition `Published` says it. */
export class PublishError extends Error {
  override name = 'PublishError'
  readonly reason: Reason

  constructor(reason: Reason, message: string) {
    super(message)
    this.reason = reason
  }
}

export function bytesContent(bytes: Uint8Array): Content {
  return {
    digest: digestOf(bytes),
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
