// Where a version that no campaign trained comes from, and the list of files that a model has imported.
import * as z from 'zod'
import { computeDigest } from '#util/digest.ts'

const digest = z.string().regex(/^sha256:[0-9a-f]{64}$/, 'is not sha256:<64 hex>')
const sourceId = z.string().min(1).max(32)

export const MAX_URI_LENGTH = 2048

export const VersionOrigin = z.object({
  type: z.enum(['Source', 'Push', 'Promotion']),
  /** The storageUri, with its tag or branch resolved, and without credentials or query. Absent for a push. */
  uri: z.string().max(MAX_URI_LENGTH).optional(),
  /** Digest of the user's file. The version's digest differs if admission has rewritten the file. */
  digest,
  /** Identifies the spec.source that named the file. Absent for a push. */
  sourceId: sourceId.optional(),
})
export type VersionOrigin = z.infer<typeof VersionOrigin>

/** A file or a spec.source that a model has dealt with. Only `sourceId` is set if the source was not read. */
export const ImportEntry = z.object({
  sourceId: sourceId.optional(),
  digest: digest.optional(),
  /** The version that has the file. */
  version: z.int().min(1).optional(),
  /** The version existed before this source named its file. */
  duplicate: z.boolean().optional(),
})
export type ImportEntry = z.infer<typeof ImportEntry>

/** How many entries the EdgeModel's status and each signed manifest keep, for a hub that loses its volume. */
export const MAX_IMPORTS = { status: 50, manifest: 16 }

export interface SourceFields {
  readonly storageUri: string
  readonly digest?: string | undefined
  readonly revision?: number | undefined
  readonly force?: boolean | undefined
  readonly scaling?: string | undefined
}

/** Changes with every field of spec.source. It is stored, so the same fields must give the same ID in every release. */
export function getSourceId(source: SourceFields): string {
  const { storageUri, digest = '', revision = 0, force = false, scaling } = source
  const fields = JSON.stringify([storageUri, digest, revision, force, ...(scaling ? [scaling] : [])])
  return computeDigest(Buffer.from(fields)).slice(-16)
}

/** A presigned URL has its secret in the query. */
export function toPublicUri(storageUri: string): string {
  return storageUri.replace(/[?#].*$/s, '').replace(/^(https?:\/\/)[^/]*@/, '$1')
}
