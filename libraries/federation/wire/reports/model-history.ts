// An EdgeModel's version history. The operator sends it with every plan so that the hub can detect data loss.
import * as z from 'zod'
import { ImportEntry, MAX_IMPORTS } from '#federation/artifact/origin.ts'

const uid = z.string().min(1).max(64)
const version = z.int().min(1).max(0x7fffffff)

export const ModelHistory = z.object({
  /** From status.history: the UID that the versions are signed for. Absent until the EdgeModel has that status. */
  uid: uid.optional(),
  revision: z.int().min(0).default(0),
  highestVersion: z.int().min(0).max(0x7fffffff).default(0),
  imports: z.array(ImportEntry).max(MAX_IMPORTS.status).optional(),
  /** From status.source, if the hub has rejected that source. */
  rejectedSource: z.object({ sourceId: z.string().max(32), message: z.string() }).optional(),
  /** From status.versions, newest first. */
  versions: z
    .array(z.object({ version, digest: z.string().max(71), createdMs: z.number() }))
    .max(20)
    .default([]),
  parameterCount: z.int().min(0).default(0),
  /** From status.rollout. */
  stable: version.optional(),
  previous: version.optional(),
  refused: z.array(version).max(100).default([]),
  /** Digest of spec.inputs and spec.outputs. */
  dataDigest: z.string().max(71).optional(),
  /** From spec.recovery. */
  adopt: uid.optional(),
  discard: uid.optional(),
  skipVersions: z.array(version).max(100).default([]),
})
export type ModelHistory = z.output<typeof ModelHistory>
