// Types shared by the exporters.
import type { KeyObject } from 'node:crypto'
import type { Reason } from '#crds/problems/problems.ts'
import type { HasFormat } from '#federation/artifact/model-format.ts'
import type { BlobReference, BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { type Content, fileContent } from '#federation/storage/content.ts'
import { getErrorMessage, ReasonedError } from '#util/errors.ts'

export interface ExportedVersion extends HasFormat {
  /** Namespace and name of the EdgeModel. */
  readonly namespace: string
  readonly name: string
  readonly version: number
  readonly createdMs: number
  /** The model file. */
  readonly model: Content
  /** The TensorFlow Lite form, if the version has one. */
  readonly tflite?: Content | undefined
  /** The signed manifest. */
  readonly manifest: Content
}

export function toExportedVersion(
  { namespace, name }: Pick<ExportedVersion, 'namespace' | 'name'>,
  record: VersionRecord,
  blobs: BlobStore,
): ExportedVersion {
  const { version, createdMs, format, manifest, tflite } = record
  const read = (file: BlobReference): Content => fileContent(blobs.path(file.digest), file)
  const files = { model: read(record), manifest: read(manifest), tflite: tflite && read(tflite) }
  return { namespace, name, version, createdMs, format, ...files }
}

export interface PointerOptions {
  readonly signingKey: KeyObject
  /** The keys whose pointers count. Default: that of `signingKey`. */
  readonly trustedKeys?: readonly KeyObject[]
  /** The highest sequence number that the hub has recorded for this destination, or 0. */
  readonly lastSequence: number
  /** If false, a valid pointer to a higher version is left alone. */
  readonly mayLower: boolean
  /** If given, the pointer is lowered only from one of these versions. Anything else would not be a rollback. */
  readonly lineage?: readonly { readonly version: number; readonly digest: string }[]
}

/** Both methods are idempotent. */
export interface Exporter {
  /** Uploads any missing parts and returns the version's address at the destination. */
  exportVersion(storageUri: string, exported: ExportedVersion, signal: AbortSignal): Promise<string>
  /** Makes the pointer name this version, after uploading any missing parts. Returns the pointer's sequence number. */
  movePointer(
    storageUri: string,
    exported: ExportedVersion,
    options: PointerOptions,
    signal: AbortSignal,
  ): Promise<number>
}

/** One EdgeModel's repository, or its prefix in a bucket. */
export interface Destination {
  /** Returns the version's address. Never replaces a different model. */
  putVersion(exported: ExportedVersion): Promise<string>
  readPointer(): Promise<StoredPointer | undefined>
  /** Returns false if the server can tell that the pointer is no longer `previous`. */
  writePointer(envelope: Buffer, previous: StoredPointer | undefined): Promise<boolean>
}

export interface StoredPointer {
  /** Not verified. */
  readonly envelope: Buffer
  readonly etag?: string | undefined
}

/** An export failure, with the reason to show in the `Published` condition. */
export class ExportError extends ReasonedError<Reason> {
  override name = 'ExportError'
}

export function toExportError(error: unknown): ExportError {
  if (error instanceof ExportError) return error
  return new ExportError('PublishFailed', getErrorMessage(error))
}
